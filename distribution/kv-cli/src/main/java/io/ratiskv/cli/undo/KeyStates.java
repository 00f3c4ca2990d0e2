package io.ratiskv.cli.undo;

import io.ratiskv.cli.transfer.BadFileException;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.internal.OperatorCalls;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Compares each key of an {@link UndoPlan} with the cluster. Not thread-safe. */
final class KeyStates {
  enum State {
    /** As its last line left it. */
    DAMAGED,
    /** Written by this run. */
    RESTORED,
    /** Restored or skipped by an earlier run, according to the {@link UndoRecord}. */
    HANDLED,
    /** As before its first line again, which any later write may have caused. */
    BACK,
    CHANGED,
    /** Created and deleted by its lines, and still gone. */
    TRANSIENT,
    /** Gone, and its earlier TTL has run out. */
    EXPIRED,
    /** Has a lease, or had one before its first line. */
    LEASED;

    boolean isUndone() {
      return this == DAMAGED || this == RESTORED || this == HANDLED;
    }
  }

  private static final int READ_KEYS = 256;
  private static final int READ_BYTES = 256 << 10;

  private final KvClient kv;
  private final UndoPlan plan;
  private final RecentChanges recent;
  private final State[] states;
  private final long[] versions;
  private final BitSet hasTtl = new BitSet();
  private boolean undoesAny;

  KeyStates(KvClient kv, UndoPlan plan, RecentChanges recent) {
    this.kv = kv;
    this.plan = plan;
    this.recent = recent;
    states = new State[plan.keys()];
    versions = new long[plan.keys()];
  }

  /**
   * Reads all keys, not atomically, and gives the plan the earlier values that it lacks.
   *
   * @param progress receives the number of keys of each read
   * @return whether the undo can complete without any skipped change, in this or an earlier run
   * @throws BadFileException if a value contradicts a compact line
   */
  boolean check(UndoSteps steps, UndoRecord record, IntConsumer progress) {
    read(IntStream.range(0, plan.keys()).toArray(), progress);
    // Read last, the record covers all that a concurrent run has done to those keys.
    UndoPosition done = record.read(early -> states[early] = State.HANDLED);
    for (int key : steps.keys(0, done.keys()).toArray()) {
      boolean isUntouched = isDamaged(key) && versions[key] != 0;
      boolean mayBeSkipped =
          of(key) == State.LEASED || (done.hasSkipped() && of(key) == State.CHANGED);
      states[key] = isUntouched || mayBeSkipped ? of(key) : State.HANDLED;
    }
    int[] missing =
        IntStream.range(0, plan.keys())
            .filter(key -> isDamaged(key) && versions[key] == 0)
            .toArray();
    recent.writtenSince(plan, missing).forEach(key -> states[key] = State.CHANGED);
    undoesAny = Arrays.stream(states).anyMatch(State::isUndone);
    return countChanged() == 0 && !done.hasSkipped();
  }

  /** Reads some keys that this undo has not restored. */
  void read(int[] keys, IntConsumer progress) {
    // Under a rate limit, a larger read would delay the next command too.
    int maxKeys = Math.clamp(OperatorCalls.get().operationsPerSecond(kv), 1, READ_KEYS);
    for (int start = 0; start < keys.length; ) {
      List<byte[]> names = new ArrayList<>();
      long bytes = 0;
      for (int i = start; i < keys.length && names.size() < maxKeys && bytes < READ_BYTES; i++) {
        int key = keys[i];
        names.add(plan.name(key));
        bytes += plan.name(key).length + Math.max(plan.earlierBytes(key), plan.lastBytes(key));
      }
      for (GetResult current : kv.getAllBinary(names)) {
        int key = keys[start++];
        versions[key] = current.version();
        hasTtl.set(key, current.expiresAfter().isPresent());
        states[key] = judge(key, current);
        if (isDamaged(key) && plan.lacksEarlierValue(key)) {
          plan.takeEarlierValue(key, current.value());
        }
      }
      progress.accept(names.size());
    }
    undoesAny = Arrays.stream(states).anyMatch(State::isUndone);
  }

  private State judge(int key, GetResult current) {
    if (plan.wasLeased(key) || current.leased()) {
      return State.LEASED;
    }
    boolean isAsLeft = current.version() == plan.expectedVersion(key);
    boolean shouldExist = plan.ttlMillis(key) > 0;
    if (!shouldExist && !current.found()) {
      State ifCreated = isAsLeft ? State.TRANSIENT : State.BACK;
      return plan.existed(key) ? State.EXPIRED : ifCreated;
    }
    // The version comes first, because a change may have replaced only the TTL.
    if (isAsLeft) {
      return plan.hasLaterTtl(key) || plan.isDeletedAgain(key) ? State.CHANGED : State.DAMAGED;
    }
    boolean isAlike = shouldExist && current.found() && hasTtl.get(key) == plan.hadTtl(key);
    return isAlike && plan.isEarlierValue(key, current.value()) ? State.BACK : State.CHANGED;
  }

  State of(int key) {
    return states[key];
  }

  void set(int key, State state) {
    states[key] = state;
  }

  boolean isDamaged(int key) {
    return states[key] == State.DAMAGED;
  }

  int growthBytes(int key) {
    return plan.growthBytes(key, plan.ttlMillis(key) <= 0, hasTtl.get(key));
  }

  /** A key that is back counts as changed, unless the undo writes no key at all. */
  boolean isChanged(int key) {
    return states[key] == State.CHANGED || (states[key] == State.BACK && undoesAny);
  }

  long count(State state) {
    return Arrays.stream(states).filter(state::equals).count();
  }

  long countChanged() {
    return IntStream.range(0, states.length).filter(this::isChanged).count();
  }

  /** Returns the version that was read; 0 if the key did not exist. */
  long version(int key) {
    return versions[key];
  }
}
