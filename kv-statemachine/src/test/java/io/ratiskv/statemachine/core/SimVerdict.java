package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.SimWrite.Outcome;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Checks a run at its end, when all requests have responses and all replicas have applied all
 * entries.
 */
final class SimVerdict {
  private final SimRun run;
  private final SimLog log;
  private final List<SimReplica> replicas;
  private final SimHistory history;

  SimVerdict(SimRun run, SimCluster cluster, SimHistory history) {
    this.run = run;
    this.log = cluster.log();
    this.replicas = cluster.replicas();
    this.history = history;
  }

  void check() {
    byte[] last = finalSnapshot();
    checkReplay(last);
    checkTail(last);
    checkValues();
    checkTokens();
    checkCounter();
  }

  private byte[] finalSnapshot() {
    for (SimReplica replica : replicas) {
      replica.writeSnapshot();
      replica.beginSnapshot();
      replica.writeSnapshot();
    }
    return log.snapshots().get(log.last());
  }

  /**
   * Checks that replaying the whole log on an empty state yields the snapshots that the servers
   * took.
   */
  private void checkReplay(byte[] last) {
    KvState state = KvState.empty();
    long some = someSnapshot();
    for (long index = 1; index <= log.last(); index++) {
      apply(state, index);
      if (index == some) {
        log.checkSnapshot(index, snapshot(state, index));
      }
    }
    run.require(Arrays.equals(last, snapshot(state, log.last())), () -> "the replay differs");
  }

  /** Checks that a restored snapshot plus the rest of the log yields the final state. */
  private void checkTail(byte[] last) {
    SnapshotReader.Loaded loaded = SimReplica.load(log.snapshots().get(someSnapshot()));
    for (long index = loaded.index() + 1; index <= log.last(); index++) {
      apply(loaded.state(), index);
    }
    run.require(
        Arrays.equals(last, snapshot(loaded.state(), log.last())),
        () -> "snapshot of " + loaded.index() + " and tail differ from the rest");
  }

  /** Returns the index of a random snapshot that was taken. */
  private long someSnapshot() {
    List<Long> indices = List.copyOf(log.snapshots().keySet());
    return indices.get(run.below(indices.size()));
  }

  private void apply(KvState state, long index) {
    SimEntry entry = log.entry(index);
    if (entry.bytes != null) {
      state.apply(entry.term, index, entry.bytes, EntryListener.NONE);
      run.require(entry.hasDigest(state.digest().digest()), () -> "another digest at " + index);
    }
  }

  private byte[] snapshot(KvState state, long index) {
    SnapshotView view = state.view(log.entry(index).term, index);
    return Replica.write(view);
  }

  private void checkValues() {
    for (SimReplica replica : replicas) {
      log.model()
          .values()
          .forEach((key, expected) -> {
            Value found = replica.state().get(Bytes.copyOf(key));
            run.require(
                found != null
                    && found.version() == expected.version()
                    && found.toByteString().equals(expected.value()),
                () -> "the value of " + key.toStringUtf8() + " isn't the model's");
          });
    }
  }

  private void checkTokens() {
    Map<String, Integer> ends = new HashMap<>();
    for (SimWrite write : history.writes()) {
      run.require(write.outcome() != Outcome.PENDING, () -> "never answered: " + write);
    }
    Map<String, SimWrite> issued = new HashMap<>();
    history.writes().forEach(write -> issued.put(write.token, write));
    history.writes().stream()
        .map(write -> write.key)
        .distinct()
        .filter(key -> !key.equals(SimHistory.COUNTER))
        .forEach(key -> readTokens(key, issued, ends));
    Map<String, Integer> reached = new HashMap<>();
    for (SimWrite write : history.writes()) {
      check(write, ends.get(write.token), reached);
    }
  }

  /** Records where each token of a value ends. */
  private void readTokens(String key, Map<String, SimWrite> issued, Map<String, Integer> ends) {
    Value found = replicas.get(0).state().get(Bytes.utf8(key));
    String value = found == null ? "" : found.toByteString().toStringUtf8();
    int start = 0;
    while (start < value.length()) {
      int end = value.indexOf(SimHistory.END_OF_TOKEN, start) + 1;
      run.require(end > 0, () -> "a torn token at the end of " + key);
      String token = value.substring(start, end);
      SimWrite write = issued.get(token);
      run.require(
          write != null && write.key.equals(key), () -> "from nowhere: " + token + " in " + key);
      run.require(ends.put(token, end) == null, () -> "took effect twice: " + write);
      start = end;
    }
  }

  /**
   * Checks a write's outcome against the final value of its key.
   *
   * @param end where the token ends in the final value; null if it is missing
   * @param reached where the last token of each session ends in each value
   */
  private void check(SimWrite write, @Nullable Integer end, Map<String, Integer> reached) {
    run.require(
        write.outcome() != Outcome.NEVER || end == null, () -> "took effect after all: " + write);
    if (!write.key.startsWith(SimHistory.APPENDED)) {
      checkVersion(write);
      return;
    }
    run.require(
        write.outcome() != Outcome.ACKED || (end != null && end == write.length()),
        () -> "acknowledged, and ends at " + end + ": " + write);
    if (end == null) {
      return;
    }
    run.require(
        end - write.token.length() >= write.floor,
        () -> "stands before what was known when it was sent, " + write.floor + ": " + write);
    String line = write.key + " " + write.client + " " + write.session;
    Integer before = reached.put(line, end);
    run.require(before == null || before < end, () -> "before an earlier one: " + write);
  }

  /** Checks that no two increments returned the same number, and that each counted at most once. */
  private void checkCounter() {
    Set<Integer> numbers = new HashSet<>();
    int unknown = 0;
    for (SimWrite write : history.writes()) {
      if (write.key.equals(SimHistory.COUNTER)) {
        unknown += write.outcome() == Outcome.UNKNOWN ? 1 : 0;
        run.require(
            write.outcome() != Outcome.ACKED || numbers.add(write.length()),
            () -> "counted to a number that another one has: " + write);
      }
    }
    Value found = replicas.get(0).state().get(Bytes.utf8(SimHistory.COUNTER));
    int counted = found == null ? 0 : Integer.parseInt(found.toByteString().toStringUtf8());
    int most = numbers.size() + unknown;
    run.require(
        counted >= numbers.size() && counted <= most,
        () -> "counted to " + counted + ", not " + numbers.size() + " to " + most);
  }

  /**
   * Checks that an older write did not overwrite an acknowledged one. The key may have been deleted
   * since.
   */
  private void checkVersion(SimWrite write) {
    Value found = replicas.get(0).state().get(Bytes.copyOf(ByteString.copyFromUtf8(write.key)));
    run.require(
        write.outcome() != Outcome.ACKED || found == null || found.version() >= write.version(),
        () -> "overtaken by an older one: " + write);
  }
}
