package io.ratiskv.statemachine.core.snapshot;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Leases.attach;
import static io.ratiskv.statemachine.core.Leases.expire;
import static io.ratiskv.statemachine.core.snapshot.Sections.concat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Leases;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.SnapshotView;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how snapshots store leases and expiring keys. */
class ExpirySnapshotTest {
  private static final int TIME = 6;
  private static final int LEASES = 7;
  private static final int EXPIRIES = 8;

  // The positions of these sections in the small snapshot.
  private static final int TIME_PLACE = 1;
  private static final int LEASES_PLACE = 2;
  private static final int EXPIRIES_PLACE = 5;

  private static final byte[] SEVEN = {7, 0, 0, 0, 0, 0, 0, 0};
  private static final byte[] NO_LEASE = new byte[8];

  /**
   * Returns a replica with three keys: a expires at time 15, b never expires, and c has a lease
   * that expires at 30.
   */
  private static Replica small() {
    Replica replica = Replica.withExpiry().tick(10);
    ClientSession client = new ClientSession(replica, ALICE);
    client.send(Leases.open(7, 20), put("a", ""), put("b", ""), put("c", ""));
    client.send(expire("a", 5), attach("c", 7));
    return replica;
  }

  private final Sections sections = Sections.of(small().snapshot());

  @Test
  void leasesAndExpiriesAreStoredInSeparateSections() {
    assertThat(sections.size()).isEqualTo(6);
    assertThat(sections.content(TIME_PLACE))
        .as("level, time, term, ahead, leases, keys")
        .isEqualTo(new byte[] {FeatureLevel.NEWEST, 10, 3, 0, 1, 2});
    assertThat(sections.content(LEASES_PLACE))
        .isEqualTo(concat(SEVEN, new byte[] {5, 'a', 'l', 'i', 'c', 'e', 30}));
    assertThat(sections.content(EXPIRIES_PLACE))
        .isEqualTo(concat(new byte[] {0, 15}, NO_LEASE, new byte[] {2, 0}, SEVEN));
  }

  @Test
  void aSnapshotAtTheFirstFeatureLevelHasNoTimeLeaseOrExpirySections() {
    Replica replica = Replica.empty();
    new ClientSession(replica, ALICE).send(put("a", ""));
    assertThat(Sections.of(replica.snapshot()).size()).as("header, sessions, entries").isEqualTo(3);
  }

  @Test
  void aRestoredReplicaExpiresTheSameKeysAtTheSameTimes() throws Exception {
    Replica whole = small();
    Replica restored = Replica.restored(whole.snapshot());
    assertThat(restored.snapshot()).isEqualTo(whole.snapshot());
    assertThat(restored.state().timeMillis()).isEqualTo(10);
    assertThat(restored.state().leases()).isEqualTo(1);
    assertThat(restored.state().expiringKeys()).isEqualTo(2);
    for (long millis : new long[] {14, 15, 29, 30}) {
      whole.tick(millis);
      restored.tick(millis);
      assertThat(restored.entries()).isEqualTo(whole.entries());
      assertThat(restored.snapshot()).isEqualTo(whole.snapshot());
    }
    assertThat(restored.entries()).hasSize(1);
  }

  @Test
  void aSnapshotShowsLeasesAndExpiriesAsOfWhenItWasTaken() {
    Replica replica = small();
    byte[] now = replica.snapshot();
    SnapshotView view = replica.state().view(Replica.TERM, replica.index());
    replica.tick(15).tick(30);
    assertThat(Replica.write(view)).isEqualTo(now);
  }

  @Test
  void leasesAndExpiriesOutliveARestoreInANewEpoch() throws Exception {
    Replica replica = small();
    SnapshotView view = replica.state().view(Replica.TERM, replica.index()).inEpoch(77, 1L << 40);
    Replica next = Replica.restored(Replica.write(view));
    assertThat(next.state().featureLevel()).isEqualTo(FeatureLevel.NEWEST);
    assertThat(next.tick(30).state().keys()).isEqualTo(1);
  }

  @Test
  void manyLeasesAndExpiringKeysFillSeveralSections() throws Exception {
    Replica replica = Replica.withExpiry();
    ClientSession client = new ClientSession(replica, ALICE);
    for (int i = 0; i < 20; i++) {
      List<Operation> operations = new ArrayList<>();
      for (int j = 1_000 * i; j < 1_000 * i + 300; j++) {
        operations.add(Leases.open(j + 1, 9 + j));
        operations.add(put("key " + j, "value"));
        operations.add(j % 2 == 0 ? expire("key " + j, 9) : attach("key " + j, j + 1));
      }
      client.send(operations.toArray(new Operation[0]));
    }
    Sections many = Sections.of(replica.snapshot());
    assertThat(many.size()).as("two of leases, two of entries with their expiries").isEqualTo(9);
    Replica restored = Replica.restored(replica.snapshot());
    assertThat(restored.snapshot()).isEqualTo(replica.snapshot());
    assertThat(restored.state().expiringKeys()).isEqualTo(6_000);
  }

  @Test
  void aSnapshotWithAMalformedTimeSectionIsRejected() {
    String levels = "feature level from 2 to " + FeatureLevel.NEWEST;
    refuse(levels, time(1, 10, 3, 0, 1, 2));
    refuse(levels, time(FeatureLevel.NEWEST + 1, 10, 3, 0, 1, 2));
    refuse("a term from 0 to 3", time(2, 10, 4, 0, 1, 2));
    refuse("one time", time(2, 10, 3, 3, 1, 2));
    refuse("one time", time(2, 10, 3, 0, 1, 2, 2, 10, 3, 0, 1, 2));
    refuse("", time());
    refuse("", time(2, 10, 3, 0, 1));
    refuse("2 leases", time(2, 10, 3, 0, 2, 2));
    refuse("3 keys that expire", time(2, 10, 3, 0, 1, 3));
    refuse("", Sections.of(small().snapshot()).remove(TIME_PLACE));
  }

  private static Sections time(int... numbers) {
    byte[] content = new byte[numbers.length];
    for (int i = 0; i < numbers.length; i++) {
      content[i] = (byte) numbers[i];
    }
    return Sections.of(small().snapshot()).replace(TIME_PLACE, TIME, content);
  }

  @Test
  void aSnapshotWithMalformedLeasesIsRejected() {
    byte[] seven = concat(SEVEN, new byte[] {0, 30});
    refuse("a lease above 7", leases(seven, seven));
    refuse("a lease above 0", leases(concat(NO_LEASE, new byte[] {0, 30})));
    byte[] late = {0, -1, -1, -1, -1, -1, -1, -1, -1, 0x7f};
    refuse("a deadline from 0 to", leases(concat(SEVEN, late)));
    refuse("", leases(SEVEN));
  }

  private static Sections leases(byte[]... items) {
    return Sections.of(small().snapshot()).replace(LEASES_PLACE, LEASES, concat(items));
  }

  @Test
  void aSnapshotWithMalformedExpiriesIsRejected() {
    byte[] first = concat(new byte[] {0, 15}, NO_LEASE);
    refuse("from 1 to 2", expiries(first, first));
    refuse("from 1 to 2", expiries(first, concat(new byte[] {3, 15}, NO_LEASE)));
    refuse("found neither", expiries(first, concat(new byte[] {1, 0}, NO_LEASE)));
    refuse("found both", expiries(first, concat(new byte[] {1, 15}, SEVEN)));
    refuse("another key of lease 8", expiries(first, new byte[] {1, 0, 8, 0, 0, 0, 0, 0, 0, 0}));
    refuse("2 keys that expire", expiries(first));
    refuse("", Sections.of(small().snapshot()).moveLastTo(EXPIRIES_PLACE - 1));
  }

  private static Sections expiries(byte[]... items) {
    return Sections.of(small().snapshot()).replace(EXPIRIES_PLACE, EXPIRIES, concat(items));
  }

  /** Asserts that both loading and verifying the snapshot fail with this message. */
  private static void refuse(String message, Sections damaged) {
    byte[] bytes = damaged.bytes();
    assertThatThrownBy(() -> SnapshotReader.read("s", new ByteArrayInputStream(bytes)))
        .isInstanceOf(CorruptSnapshotException.class)
        .hasMessageContaining(message);
    assertThatThrownBy(() -> SnapshotReader.check("s", new ByteArrayInputStream(bytes)))
        .isInstanceOf(CorruptSnapshotException.class)
        .hasMessageContaining(message);
  }

  @Test
  void aRestoreThatDropsTheLeasesKeepsAllOtherKeysWithTheirTtls(@TempDir Path directory)
      throws Exception {
    Replica replica = small();
    ClientSession client = new ClientSession(replica, "bob");
    client.send(Leases.open(8, 20));
    // Fill several sections, with leased keys at every position.
    for (int i = 0; i < 30; i++) {
      String key = "large " + i;
      client.send(put(key, "x".repeat(40_000)), i % 3 == 0 ? attach(key, 8) : expire(key, 5));
    }
    Path file = Files.write(directory.resolve("backup"), replica.snapshot());
    ByteArrayOutputStream streamed = new ByteArrayOutputStream();
    ByteArrayOutputStream forked = new ByteArrayOutputStream();

    new Backup(file, SnapshotReader.check(file))
        .withoutLeases()
        .writeInEpoch(77, 1L << 40, streamed);
    SnapshotView view = replica.state().view(Replica.TERM, replica.index());
    SnapshotSource.of(view).withoutLeases().writeInEpoch(77, 1L << 40, forked);

    assertThat(streamed.toByteArray()).isEqualTo(forked.toByteArray());
    Replica next = Replica.restored(streamed.toByteArray());
    assertThat(next.state().leases()).isZero();
    assertThat(next.state().featureLevel()).isEqualTo(FeatureLevel.NEWEST);
    assertThat(next.value("large 1")).hasSize(40_000);
    assertThat(next.tick(14).state().keys()).as("a, b and 20 large ones").isEqualTo(22);
    assertThat(next.tick(15).state().keys()).isEqualTo(1);
  }

  @Test
  void aBackupOfTheFirstFeatureLevelIsRestoredAtTheNewest(@TempDir Path directory)
      throws Exception {
    Replica replica = Replica.empty();
    new ClientSession(replica, ALICE).send(put("a", "kept"));
    Path file = Files.write(directory.resolve("backup"), replica.snapshot());
    Backup backup = new Backup(file, SnapshotReader.check(file));
    SnapshotSource fork = SnapshotSource.of(replica.state().view(Replica.TERM, replica.index()));

    for (SnapshotSource source : List.of(backup, backup.withoutLeases(), fork)) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      source.writeInEpoch(77, 1L << 40, out);
      Replica next = Replica.restored(out.toByteArray());
      assertThat(next.state().featureLevel()).isEqualTo(FeatureLevel.NEWEST);
      assertThat(next.value("a")).isEqualTo("kept");
    }
  }

  @Test
  void aStreamedRestoreWritesTheSameBytesAsOneFromMemory(@TempDir Path directory) throws Exception {
    Replica replica = small();
    Path file = Files.write(directory.resolve("backup"), replica.snapshot());
    ByteArrayOutputStream streamed = new ByteArrayOutputStream();

    Backup backup = new Backup(file, SnapshotReader.check(file));
    backup.writeInEpoch(77, 1L << 40, streamed);

    assertThat(backup.summary().sessions()).as("which the restore drops").isPositive();
    assertThat(streamed.toByteArray())
        .isEqualTo(
            Replica.write(
                replica.state().view(Replica.TERM, replica.index()).inEpoch(77, 1L << 40)));
  }
}
