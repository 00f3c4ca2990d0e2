package io.ratiskv.statemachine.core.disk;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.ExpiryIndex;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Leases;
import io.ratiskv.statemachine.core.Transactions;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.watch.Histories;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/**
 * Tests what a disk engine reads, writes and retains. {@link EngineModelTest} tests its results.
 */
class DiskStateTest {
  private static final String LONG = "x".repeat(5_000);

  private final DiskReplica disk = DiskReplica.empty();
  private final MemoryDatabase database = disk.database();
  private final KvState state = disk.replica().state();
  private final ClientSession client = new ClientSession(disk.replica(), ALICE);

  DiskStateTest() throws IOException {}

  @Test
  void aKeyThatIsCreatedAndDeletedBetweenSealsLeavesNothing() throws IOException {
    client.send(put("lock", LONG), Leases.expire("lock", 1_000));
    client.send(delete("lock"));

    assertThat(disk.disk().unsealedBytes()).isZero();
    disk.seal();
    assertThat(database.rowKinds()).isEqualTo("mm");
  }

  @Test
  void writesDoNotReadLongValuesOrKeepThemOnTheHeap() throws IOException {
    client.send(put("a", LONG), put("b", LONG), put("c", LONG), put("d", LONG));
    disk.seal();

    client.send(append("a", "y"), Leases.expire("b", 1_000), put("c", ""), deleteRange("d", "e"));

    assertThat(state.heapBytes()).isLessThan(LONG.length());
    disk.seal();
    assertThat(database.longValueReads).isZero();
    assertThat(disk.replica().value("a")).isEqualTo(LONG + "y");
    assertThat(disk.replica().value("b")).isEqualTo(LONG);
  }

  @Test
  void drainingAQueuePassesEachTombstoneOnDiskOnlyOnce() throws IOException {
    int jobs = 1_000;
    client.send(IntStream.range(0, jobs).mapToObj(i -> put(job(i), "")).toArray(Operation[]::new));
    disk.seal();
    client.send(deleteRange(job(1), job(500)));
    disk.seal();
    Operation second =
        Operation.newBuilder()
            .setKind(Operation.Kind.SELECT)
            .setKey(ByteString.copyFromUtf8("q"))
            .setSelector(Selector.newBuilder().setSkip(1))
            .build();

    // The first job is never finished.
    for (int i = 500; i < jobs; i++) {
      var result = client.send(Transactions.all(second, delete(job(i)))).getTransactions(0);
      assertThat(result.getSelection().getKey().toStringUtf8()).isEqualTo(job(i));
      if (i % 50 == 0) {
        disk.seal();
      }
    }

    assertThat(database.passedTombstones).isBetween(499L, (long) jobs);
  }

  @Test
  void expiringKeysDoNotEachPassTheTombstonesOfRenewedTtls() throws IOException {
    int renewed = 1_000;
    sendEach(renewed, i -> put(job(i), ""));
    sendEach(renewed, i -> Leases.expire(job(i), 100_000));
    disk.seal();
    sendEach(100, i -> put("short" + i, ""));
    sendEach(1, i -> Leases.expire("short0", 1_000));
    sendEach(renewed, i -> Leases.expire(job(i), 200_000));
    disk.seal();
    sendEach(100, i -> Leases.expire("short" + i, 2_000));

    disk.replica().tick(50_000);

    assertThat(state.keys()).isEqualTo(renewed);
    assertThat(database.passedTombstones).isLessThanOrEqualTo(2L * renewed);
  }

  @Test
  void moreKeysExpireInOrderThanTheIndexCaches() throws IOException {
    int keys = DiskExpiryIndex.MAX_CACHED_DEADLINES + 200;
    sendEach(keys, i -> put(job(i), ""));
    // A permutation of the deadlines 1,000 to 1,000 + keys - 1.
    sendEach(keys, i -> Leases.expire(job(i), 1_000 + i * 7L % keys));
    disk.seal();
    long start = state.timeMillis();

    for (int expired = 1; expired <= keys; expired++) {
      disk.replica().tick(start + 999 + expired);
      assertThat(state.keys()).isEqualTo(keys - expired);
    }
  }

  @Test
  void aLateTtlDoesNotHideEarlierOnesThatTheIndexHasNotCached() {
    int keys = DiskExpiryIndex.MAX_CACHED_DEADLINES + 10;
    sendEach(keys, i -> put(job(i), ""));
    sendEach(keys, i -> Leases.expire(job(i), 1_000 + i));
    client.send(delete(job(0)), put("late", ""), Leases.expire("late", 100_000));

    disk.replica().tick(state.timeMillis() + 50_000);

    assertThat(state.keys()).isOne();
  }

  @Test
  void sessionsWithLargeRepliesAreSealedInSeveralRowsAndExportedUnchanged() throws IOException {
    client.send(put("a", "x".repeat(50_000)));
    for (int i = 0; i < 12; i++) {
      new ClientSession(disk.replica(), "client/" + i)
          .send(Transactions.all(Transactions.get("a")));
    }

    disk.seal();

    assertThat(database.rowKinds()).isEqualTo("dmmmmv");
    assertThat(disk.export()).isEqualTo(disk.replica().snapshot());
    assertThat(DiskReplica.opened(database).replica().state().sessions()).isEqualTo(13);
  }

  @Test
  void theRepliesOfClosedSessionsDoNotStayInTheDatabase() throws IOException {
    client.send(put("a", "x".repeat(50_000)));
    Operation read = Transactions.all(Transactions.get("a"));
    long[] sessions = new long[12];
    for (int i = 0; i < sessions.length; i++) {
      sessions[i] = disk.replica().openSession("client/" + i, "nonce");
      disk.replica().applyOne(Entries.batch("client/" + i, sessions[i], 1, 1, read));
    }
    disk.seal();
    assertThat(database.liveRows()).isEqualTo("dmmmmv".length());

    for (int i = 0; i < sessions.length; i++) {
      disk.replica().applyOne(Entries.close("client/" + i, sessions[i]));
    }
    disk.seal();

    assertThat(database.liveRows()).isEqualTo("dmmv".length());
    assertThat(disk.export()).isEqualTo(disk.replica().snapshot());
  }

  @Test
  void aKeyThatWasPrefetchedAndThenWrittenHasItsNewValueDuringAndAfterASeal() throws IOException {
    client.send(put("a", "old"), put("b", "old"));
    disk.seal();
    client.send(append("a", "+"), delete("b"), put("c", "new"));

    DiskState.Seal seal = disk.beginSeal();
    assertThat(Stream.of("a", "b", "c").map(disk.replica()::value))
        .containsExactly("old+", "absent", "new");
    seal.write();
    seal.finish();
    assertThat(Stream.of("a", "b", "c").map(disk.replica()::value))
        .containsExactly("old+", "absent", "new");
  }

  @Test
  void aWriteDuringASealSeesTheChangeThatIsBeingSealed() throws IOException {
    client.send(put("a", "old"));
    disk.seal();
    client.send(put("a", "sealed"));
    var _ = disk.beginSeal();

    client.send(append("a", "+"));

    assertThat(disk.replica().value("a")).isEqualTo("sealed+");
  }

  @Test
  void aKeyThatWasReadNeedsNoDiskUntilTheNextSealAndIsNeverStale() throws IOException {
    List<Bytes> keys = List.of(Bytes.utf8("a"), Bytes.utf8("b"));
    client.send(put("a", "old"));
    disk.seal();
    try (Lookup cold = state.lookUp(keys)) {
      assertThat(cold.needsDisk()).isTrue();
      assertThat(cold.take(0).toByteArray()).asString().isEqualTo("old");
      assertThat(cold.take(1)).isNull();
    }
    try (Lookup hot = state.lookUp(keys)) {
      assertThat(hot.needsDisk()).isFalse();
      assertThat(hot.take(0).toByteArray()).asString().isEqualTo("old");
      assertThat(hot.take(1)).isNull();
    }

    try (Lookup slow = state.lookUp(List.of(Bytes.utf8("c")))) {
      client.send(delete("a"), put("b", "new"), put("c", "new"));
      disk.seal();
      assertThat(slow.take(0)).isNull();
    }

    assertThat(Stream.of("a", "b", "c").map(disk.replica()::value))
        .containsExactly("absent", "new", "new");
  }

  @Test
  void aLeaseEndsWithItsSealedAndItsUnsealedKeys() throws IOException {
    client.send(Leases.open(7, 1_000), put("a", ""), Leases.attach("a", 7));
    disk.seal();
    client.send(put("b", ""), Leases.attach("b", 7));

    client.send(Leases.close(7));

    assertThat(state.keys()).isZero();
  }

  @Test
  void theSearchForUnsealedKeysOfALeasePassesNoTombstone() {
    Layers layers = new Layers(database.base());
    ExpiryIndex index = new DiskExpiryIndex(layers);
    Expiry sealed = new Expiry(0, 7, Bytes.utf8("a"));
    Expiry unsealed = new Expiry(0, 7, Bytes.utf8("b"));
    index.add(sealed);
    layers.seal();
    index.remove(sealed);
    index.add(unsealed);

    assertThat(layers.unsealedRows(Rows.ofLease(7))).isEmpty();
    assertThat(index.keysOf(7)).containsExactly(unsealed.key());
  }

  private void sendEach(int count, IntFunction<Operation> operation) {
    client.send(IntStream.range(0, count).mapToObj(operation).toArray(Operation[]::new));
  }

  private static String job(int number) {
    return "q%04d".formatted(number);
  }

  @Test
  void theSizeOfAllGapsIsBoundedAndTheLatestAreKept() {
    Gaps gaps = new Gaps();
    String padding = "x".repeat(4_000);
    for (int i = 0; i < 3 * Gaps.MAX_BYTES / 8_000; i++) {
      gaps.add(Bytes.utf8(job(i) + padding + "a"), Bytes.utf8(job(i) + padding + "b"));
      assertThat(gaps.bytes()).isBetween(8_000L, Gaps.MAX_BYTES);
      assertThat(gaps.around(Bytes.utf8(job(i / 100 * 100) + padding + "a"))).isNotNull();
    }
  }

  @Test
  void theHistoryEvictsAStoredValueBeforeItBecomesUnreadable() throws IOException {
    client.send(put("a", LONG));
    disk.seal();
    long before = state.version();
    client.send(delete("a"));
    client.send(put("b", "short"));

    disk.seal();
    assertThat(Histories.changesAfter(state.history(), before).get(0).previous().toByteArray())
        .hasSize(LONG.length());

    disk.seal();
    assertThat(Histories.changesAfter(state.history(), before)).isNull();
    assertThat(Histories.changesAfter(state.history(), before + 1)).hasSize(1);
  }

  @Test
  void aFailedReadIsNeverReportedAsAMissingKey() throws IOException {
    client.send(put("a", "1"));
    disk.seal();
    try (KeyWalk walk = state.freeze().walk(KeyRange.ALL, false)) {
      database.isBroken = true;

      assertThatThrownBy(walk::next).isInstanceOf(StorageException.class);
      assertThatThrownBy(() -> state.get(Bytes.utf8("a"))).isInstanceOf(StorageException.class);
      assertThatThrownBy(() -> client.send(delete("a"))).isInstanceOf(StorageException.class);
    }
  }

  @Test
  void aDatabaseCannotBeLoadedAfterAnIncompleteImport() {
    client.send(put("a", "1"));
    byte[] snapshot = disk.replica().snapshot();
    InputStream truncated = new ByteArrayInputStream(snapshot, 0, snapshot.length - 1);
    MemoryDatabase other = new MemoryDatabase();

    assertThatThrownBy(() -> DiskState.importSnapshot("test", truncated, other))
        .isInstanceOf(CorruptSnapshotException.class);
    assertThatThrownBy(() -> new DiskState(other)).hasMessage("the database has no metadata");
  }
}
