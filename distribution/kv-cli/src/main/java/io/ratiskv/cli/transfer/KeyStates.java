package io.ratiskv.cli.transfer;

import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Compares each key of an {@link UndoPlan} with the cluster, on its own. Not thread-safe. */
final class KeyStates {
  enum State {
    /** As its last line left it. */
    DAMAGED,
    /** Written by this run. */
    RESTORED,
    /** As before its first line again, because of an undo or another writer. */
    BACK,
    /** As before its first line again, and not because of an undo of these lines. */
    CHANGED_BACK,
    CHANGED,
    /** Created and deleted by its lines, and still gone. */
    TRANSIENT,
    /** Gone, and its earlier TTL has run out. */
    EXPIRED,
    /** Has a lease, or had one before its first line. */
    LEASED;

    boolean isChanged() {
      return this == CHANGED || this == CHANGED_BACK;
    }
  }

  private static final int READ_KEYS = UndoSteps.MAX_COMMIT_KEYS;
  private static final int READ_BYTES = 256 << 10;

  private final KvClient kv;
  private final UndoPlan plan;
  private final State[] states;
  private final long[] versions;
  private final boolean[] hasTtl;

  private KeyStates(KvClient kv, UndoPlan plan) {
    this.kv = kv;
    this.plan = plan;
    states = new State[plan.keys()];
    versions = new long[plan.keys()];
    hasTtl = new boolean[plan.keys()];
  }

  /**
   * Reads all keys, not atomically, and gives the plan the earlier values that it lacks.
   *
   * @param progress receives the number of keys of each read
   * @throws BadFileException if a value contradicts a compact line
   */
  static KeyStates read(KvClient kv, UndoPlan plan, IntConsumer progress) {
    KeyStates all = new KeyStates(kv, plan);
    all.refresh(IntStream.range(0, plan.keys()).toArray(), progress);
    return all;
  }

  /** Reads some keys again. */
  void refresh(int[] keys, IntConsumer progress) {
    for (int start = 0; start < keys.length; ) {
      List<byte[]> names = new ArrayList<>();
      long bytes = 0;
      for (int i = start; i < keys.length && names.size() < READ_KEYS && bytes < READ_BYTES; i++) {
        int key = keys[i];
        names.add(plan.name(key));
        bytes += plan.name(key).length + Math.max(plan.earlierBytes(key), plan.lastBytes(key));
      }
      for (GetResult current : kv.getAllBinary(names)) {
        update(keys[start++], current);
      }
      progress.accept(names.size());
    }
  }

  private void update(int key, GetResult current) {
    versions[key] = current.version();
    hasTtl[key] = current.expiresAfter().isPresent();
    states[key] = judge(key, current);
    if (isDamaged(key) && plan.lacksEarlierValue(key)) {
      plan.takeEarlierValue(key, current.value());
    }
  }

  private State judge(int key, GetResult current) {
    if (plan.wasLeased(key) || current.leased()) {
      return State.LEASED;
    }
    boolean isAsLeft = current.version() == plan.expectedVersion(key);
    boolean shouldExist = plan.ttlMillis(key) > 0;
    if (!shouldExist && !current.found()) {
      if (plan.existed(key)) {
        return State.EXPIRED;
      }
      return isAsLeft ? State.TRANSIENT : State.BACK;
    }
    // The version comes first, because a change may have replaced only the TTL.
    if (isAsLeft) {
      return State.DAMAGED;
    }
    boolean isBack =
        shouldExist
            && current.found()
            && hasTtl[key] == plan.hadTtl(key)
            && plan.isEarlierValue(key, current.value());
    return isBack ? State.BACK : State.CHANGED;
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

  /** Returns whether any of the keys has a state. */
  boolean any(int[] keys, State state) {
    for (int key : keys) {
      if (states[key] == state) {
        return true;
      }
    }
    return false;
  }

  long count(State state) {
    return Arrays.stream(states).filter(state::equals).count();
  }

  long countChanged() {
    return Arrays.stream(states).filter(State::isChanged).count();
  }

  /** Returns the version that was read; 0 if the key did not exist. */
  long version(int key) {
    return versions[key];
  }

  /** Returns by how many bytes restoring a damaged key grows the data; may be negative. */
  long growthBytes(int key) {
    int restoredBytes = plan.ttlMillis(key) > 0 ? plan.earlierBytes(key) : -1;
    return plan.dataBytes(key, restoredBytes, plan.hadTtl(key))
        - plan.dataBytes(key, plan.lastBytes(key), hasTtl[key]);
  }
}
