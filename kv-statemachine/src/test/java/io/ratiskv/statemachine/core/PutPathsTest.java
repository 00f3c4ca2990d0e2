package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.statemachine.core.decode.EntryDecoder;
import io.ratiskv.statemachine.core.decode.EntryDecoder.Request;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import io.ratiskv.statemachine.core.decode.PlainPuts;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.disk.DiskReplica;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import io.ratiskv.statemachine.core.watch.Histories;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies the same entries to two replicas. One decodes {@link PlainPuts}, and the other gives
 * every batch to {@link OperationDecoder}, as older servers do.
 */
class PutPathsTest {
  private static final int RUNS = 40;
  private static final int ENTRIES = 80;

  private int plainBatches;
  private int malformedEntries;
  private int putsBeyondTheDataLimit;

  @ParameterizedTest(name = "on disk: {0}")
  @ValueSource(booleans = {false, true})
  void bothPathsHaveEqualRepliesCountersChangesAndSnapshots(boolean isOnDisk) {
    Seeds.each(RUNS, random -> new Run(random, isOnDisk).run());
    if (Long.getLong("seed") == null) {
      assertThat(List.of(plainBatches, malformedEntries, putsBeyondTheDataLimit))
          .as("plain batches, malformed entries, and puts beyond the data limit")
          .allMatch(count -> count > 0);
    }
  }

  @Test
  void noStoredKeyOrValueSharesTheArrayOfItsEntry() throws Exception {
    Replica replica = Replica.empty();
    String large = "v".repeat(100_000);
    Command puts = new ClientSession(replica, ALICE).batch(put("key", "value"), put("k", large));
    byte[] entry = Entries.entry(puts);
    assertThat(EntryDecoder.decode(entry, ReplayRules.BASIC).requests().get(0).isPlain()).isTrue();
    replica.apply(entry);
    Arrays.fill(entry, (byte) 0);
    assertThat(replica.value("key")).isEqualTo("value");
    assertThat(replica.value("k")).isEqualTo(large);
    assertThat(Histories.changesAfter(replica.state().history(), 0))
        .extracting(change -> change.key().toByteString().toStringUtf8())
        .containsExactly("key", "k");
  }

  /** Decodes an entry, and then replaces its plain puts with what the general decoder finds. */
  private EntryDecoder.Decoded decodeGenerally(byte[] entry, int clusterLevel)
      throws MalformedException {
    EntryDecoder.Decoded decoded;
    try {
      decoded = EntryDecoder.decode(entry, clusterLevel);
    } catch (MalformedException e) {
      malformedEntries++;
      throw e;
    }
    int level = Math.max(clusterLevel, decoded.entry().getFeatureLevel());
    List<Request> requests = new ArrayList<>(decoded.requests());
    for (int i = 0; i < requests.size(); i++) {
      Request request = requests.get(i);
      if (request.isPlain()) {
        plainBatches++;
        List<Operation> operations =
            OperationDecoder.decode(request.command().getBatch().getOperations(), level);
        requests.set(
            i, new Request(request.command(), operations, PlainPuts.NONE, request.refused()));
      }
    }
    return new EntryDecoder.Decoded(decoded.entry(), requests);
  }

  private final class Run {
    private final RandomGenerator random;
    private final RandomPuts puts;
    private final List<DiskReplica> disks = new ArrayList<>();
    private final Replica plain;
    private final Replica general;
    private final long session;
    private int level;
    private long millis;
    private Command previous;

    Run(RandomGenerator random, boolean isOnDisk) throws IOException {
      this.random = random;
      this.puts = new RandomPuts(random);
      this.level = random.nextInt(ReplayRules.BASIC, FeatureLevel.NEWEST + 1);
      this.plain = replica(isOnDisk);
      this.general = replica(isOnDisk);
      general.state().decodeWith(PutPathsTest.this::decodeGenerally);
      this.previous = Entries.open(ALICE, "nonce");
      this.session = plain.openSession(ALICE, "nonce");
      general.openSession(ALICE, "nonce");
    }

    private Replica replica(boolean isOnDisk) throws IOException {
      Replica memory = Replica.of(KvState.empty(0, level), 0);
      if (!isOnDisk) {
        return memory;
      }
      DiskReplica disk = DiskReplica.imported(memory.snapshot());
      disks.add(disk);
      return disk.replica();
    }

    void run() throws IOException {
      for (int i = 0; i < ENTRIES; i++) {
        if (random.nextInt(20) == 0) {
          level = Math.min(level + 2, FeatureLevel.NEWEST);
        }
        if (random.nextInt(10) == 0) {
          for (DiskReplica disk : disks) {
            disk.seal();
          }
        }
        apply(entry());
      }
      assertThat(Arrays.mismatch(plain.snapshot(), general.snapshot()))
          .as("the first byte in which the snapshots differ")
          .isEqualTo(-1);
    }

    private byte[] entry() {
      millis += random.nextInt(30);
      LogEntry.Builder entry =
          LogEntry.newBuilder()
              .setFeatureLevel(level)
              .setTerm(Replica.TERM)
              .setTimeMillis(millis)
              .setMaxWork(random.nextInt(2))
              .setMaxDataBytes(dataLimit());
      long sequence = general.state().lastSequence(session);
      for (int i = 1 + random.nextInt(3); i > 0; i--) {
        // A repeated batch gets its stored reply.
        previous = random.nextInt(10) == 0 ? previous : batch(++sequence);
        entry.addCommands(previous);
      }
      return entry.build().toByteArray();
    }

    /** Returns no limit, or one that the data has exceeded or is about to reach. */
    private long dataLimit() {
      int range = random.nextBoolean() ? 1_000 : 200_000;
      long near = general.state().dataBytes() + random.nextInt(-range, range);
      return random.nextBoolean() ? 0 : Math.max(1, near);
    }

    private Command batch(long sequence) {
      String principal = random.nextInt(40) == 0 ? BOB : ALICE;
      Command.Builder batch =
          Entries.batch(principal, session, sequence, sequence, puts.batch()).toBuilder();
      // A short batch has no such position, which makes the entry malformed.
      if (random.nextInt(10) == 0) {
        batch.addDenied(random.nextInt(3));
      }
      if (random.nextInt(10) == 0) {
        batch.addRefused(
            OperationRefusal.newBuilder()
                .setPosition(random.nextInt(3))
                .setCode(Code.DATA_TOO_LARGE)
                .setActual(11)
                .setLimit(10));
      }
      return batch.build();
    }

    private void apply(byte[] entry) {
      long from = general.state().version();
      long refusedBefore = general.state().operations().refused(OperationCounts.Kind.PUT);
      assertThat(plain.apply(entry)).isEqualTo(general.apply(entry));
      // Whatever still refers to the entry now differs.
      Arrays.fill(entry, (byte) 0);
      assertThat(counters(plain.state())).isEqualTo(counters(general.state()));
      assertThat(changes(plain.state(), from)).isEqualTo(changes(general.state(), from));
      if (general.state().operations().refused(OperationCounts.Kind.PUT) > refusedBefore) {
        putsBeyondTheDataLimit++;
      }
    }
  }

  private static List<Object> counters(KvState state) {
    List<Object> all =
        new ArrayList<>(
            List.of(
                state.digest(),
                state.version(),
                state.keys(),
                state.bytes(),
                state.dataBytes(),
                state.heapBytes(),
                state.replacedBytes(),
                state.expiringKeys(),
                state.expiredKeys(),
                state.nextExpiryMillis(),
                state.duplicates(),
                state.operations().rejectedGrowth()));
    for (OperationCounts.Kind kind : OperationCounts.Kind.values()) {
      all.add(List.of(kind, state.operations().executed(kind), state.operations().refused(kind)));
    }
    return all;
  }

  /** Returns the events that a watch receives; null if they exceed the history. */
  private static @Nullable List<List<Object>> changes(KvState state, long from) {
    List<Change> changes = Histories.changesAfter(state.history(), from);
    return changes == null ? null : changes.stream().map(PutPathsTest::describe).toList();
  }

  private static List<Object> describe(Change change) {
    return List.of(
        change.position(),
        change.version(),
        change.key(),
        describe(change.value()),
        describe(change.previous()),
        change.isExpired(),
        change.bytes());
  }

  private static List<?> describe(@Nullable Value value) {
    if (value == null) {
      return List.of();
    }
    ByteString bytes = value.toByteString();
    return Arrays.asList(value.version(), value.expiry(), value.capacity(), bytes);
  }
}
