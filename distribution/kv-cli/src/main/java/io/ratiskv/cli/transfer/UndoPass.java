package io.ratiskv.cli.transfer;

import io.ratiskv.cli.transfer.KeyStates.State;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Restores the damaged keys of an {@link UndoPlan}, with conditional transactions of whole {@link
 * UndoSteps}. The steps that free space go first, so that it works in a full store. Not
 * thread-safe.
 */
final class UndoPass {
  /** The damaged keys of a step, and whether they are all that an undo writes in their group. */
  @SuppressWarnings("ArrayRecordComponent") // Steps are never compared.
  private record Step(int[] keys, boolean isWholeGroup) {}

  private final KvClient kv;
  private final Duration timeout;
  private final UndoPlan plan;
  private final UndoSteps steps;
  private final KeyStates states;
  private final IntConsumer progress;
  private final IntConsumer onChanged;

  /** The keys that are in the next commit, or were in an earlier one. */
  private final BitSet taken = new BitSet();

  private final List<Step> pending = new ArrayList<>();
  private int pendingKeys;
  private long pendingBytes;
  private boolean mayHaveWritten;

  /**
   * Creates a pass. An exception from a callback ends it between two commits.
   *
   * @param timeout that of a commit of the usual size
   * @param states the result of the check, which the pass keeps up to date
   * @param progress receives the number of keys after each commit
   * @param onChanged receives each key that has changed since the check, before the rest of its
   *     step is written
   */
  UndoPass(
      KvClient kv,
      Duration timeout,
      UndoPlan plan,
      UndoSteps steps,
      KeyStates states,
      IntConsumer progress,
      IntConsumer onChanged) {
    this.kv = kv;
    this.timeout = timeout;
    this.plan = plan;
    this.steps = steps;
    this.states = states;
    this.progress = progress;
    this.onChanged = onChanged;
  }

  /** Handles all keys. Throws the {@link KvException} of a failed call. */
  void run() {
    steps.forEachGroup(group -> take(group, false));
    steps.forEachGroup(group -> take(group, true));
    flush();
  }

  boolean mayHaveWritten() {
    return mayHaveWritten;
  }

  private void take(int[] group, boolean mayGrow) {
    if (!hasWork(group, mayGrow)) {
      return;
    }
    List<int[]> all = steps.of(group);
    for (int[] step : all) {
      int[] keys = Arrays.stream(step).filter(this::isWaiting).toArray();
      if (!mayGrow && Arrays.stream(keys).mapToLong(states::growthBytes).sum() > 0) {
        return;
      }
      add(new Step(keys, all.size() == 1 && keys.length == step.length));
    }
  }

  private boolean hasWork(int[] group, boolean mayGrow) {
    for (int key : group) {
      if (isWaiting(key) && (mayGrow || states.growthBytes(key) <= 0)) {
        return true;
      }
    }
    return false;
  }

  private boolean isWaiting(int key) {
    return states.isDamaged(key) && !taken.get(key);
  }

  private void add(Step step) {
    long bytes = 0;
    for (int key : step.keys()) {
      taken.set(key);
      bytes += steps.commitBytes(key);
    }
    if (pendingKeys + step.keys().length > UndoSteps.MAX_COMMIT_KEYS
        || pendingBytes + bytes > UndoSteps.USUAL_COMMIT_BYTES) {
      flush();
    }
    pending.add(step);
    pendingKeys += step.keys().length;
    pendingBytes += bytes;
  }

  private void flush() {
    int[] keys = pending.stream().flatMapToInt(step -> Arrays.stream(step.keys())).toArray();
    // A failed condition means that a key has just changed, so the next round excludes it.
    while (keys.length > 0 && !commit(keys)) {
      states.refresh(keys, read -> {});
      pending.forEach(this::markOtherWriters);
      Arrays.stream(keys).filter(key -> states.of(key).isChanged()).forEach(onChanged);
      keys = Arrays.stream(keys).filter(states::isDamaged).toArray();
    }
    Arrays.stream(keys).forEach(key -> states.set(key, State.RESTORED));
    if (pendingKeys > 0) {
      progress.accept(pendingKeys);
    }
    pending.clear();
    pendingKeys = 0;
    pendingBytes = 0;
  }

  /** This pass has not written the step, so a key may be back only with its whole group. */
  private void markOtherWriters(Step step) {
    if (!step.isWholeGroup() || states.any(step.keys(), State.DAMAGED)) {
      Arrays.stream(step.keys())
          .filter(key -> states.of(key) == State.BACK)
          .forEach(key -> states.set(key, State.CHANGED_BACK));
    }
  }

  /** Gives a large commit more time, so that keeping keys together needs no faster link. */
  static Duration commitTimeout(Duration usual, long bytes) {
    return usual.multipliedBy(1 + (bytes - 1) / UndoSteps.USUAL_COMMIT_BYTES);
  }

  private boolean commit(int[] keys) {
    Transaction transaction = new Transaction();
    for (int key : keys) {
      byte[] name = plan.name(key);
      transaction.when(name, If.version(plan.expectedVersion(key)), If.notLeased());
      long ttlMillis = plan.ttlMillis(key);
      if (ttlMillis <= 0) {
        transaction.delete(name);
      } else if (plan.hadTtl(key)) {
        Duration ttl = Duration.ofMillis(Math.min(ttlMillis, Limits.MAX_EXPIRY_MILLIS));
        transaction.put(name, plan.earlierValue(key), Expiry.after(ttl));
      } else {
        transaction.put(name, plan.earlierValue(key));
      }
    }
    try {
      boolean isApplied =
          kv.withTimeout(commitTimeout(timeout, pendingBytes)).commit(transaction).applied();
      mayHaveWritten |= isApplied;
      return isApplied;
    } catch (KvException e) {
      mayHaveWritten |= e.outcome() != Outcome.NOT_APPLIED;
      throw e;
    }
  }
}
