package io.ratiskv.cli.undo;

import io.ratiskv.cli.undo.KeyStates.State;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Outcome;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Restores the damaged keys of an {@link UndoPlan}, with conditional transactions of whole {@link
 * UndoSteps}. An exception from a callback stops it between two commits.
 *
 * @param timeout that of a commit of the usual size
 * @param states the result of the check, which the pass keeps up to date
 * @param progress receives the number of keys after each commit
 * @param onChanged receives each key that has changed since the check, before its step is written
 */
record UndoPass(
    Duration timeout,
    UndoPlan plan,
    UndoSteps steps,
    KeyStates states,
    UndoRecord record,
    IntConsumer progress,
    IntConsumer onChanged) {
  /** A commit is larger than this only to keep keys together. */
  private static final int USUAL_COMMIT_BYTES = 256 << 10;

  /** Handles all keys. Throws the exception of a failed call. */
  void run() {
    restoreFrom(0, false);
    record.finish();
  }

  /** An <i>early</i> sweep takes only the steps that free space, ahead of a rejected commit. */
  private void restoreFrom(int first, boolean isEarly) {
    boolean hasSkipped = false;
    for (int start = first, rejected = -1; start < plan.keys(); ) {
      IntStream.Builder keys = IntStream.builder();
      int end = fillCommit(start, isEarly, keys);
      hasSkipped |= steps.keys(start, end).anyMatch(states::isChanged);
      UndoPosition after = isEarly ? UndoPosition.START : new UndoPosition(end, hasSkipped);
      try {
        start = commit(keys.build().toArray(), after) ? end : start;
      } catch (LimitExceededException e) {
        if (isEarly || start == rejected || e.outcome() != Outcome.NOT_APPLIED) {
          throw e;
        }
        rejected = start;
        restoreFrom(end, true);
      }
    }
  }

  /** Passes on the keys of the next commit, and returns the position after them. */
  private int fillCommit(int start, boolean isEarly, IntConsumer commit) {
    int end = start;
    for (long parts = 0, bytes = 0; end < plan.keys(); end = steps.endOfStep(end)) {
      int[] keys = steps.keys(end, steps.endOfStep(end)).filter(states::isDamaged).toArray();
      if (isEarly ? Arrays.stream(keys).map(states::growthBytes).sum() < 0 : keys.length > 0) {
        boolean isFirst = parts == 0;
        parts += Arrays.stream(keys).map(plan::commitParts).sum();
        bytes += Arrays.stream(keys).map(plan::commitBytes).sum();
        if (!isFirst && (bytes > USUAL_COMMIT_BYTES || !steps.fits(parts, bytes))) {
          break;
        }
        Arrays.stream(keys).forEach(commit);
      }
    }
    return end;
  }

  private boolean commit(int[] keys, UndoPosition after) {
    Duration scaled = commitTimeout(timeout, Arrays.stream(keys).map(plan::commitBytes).sum());
    if (record.commit(keys, after, scaled)) {
      Arrays.stream(keys).forEach(key -> states.set(key, State.RESTORED));
      progress.accept(keys.length);
      return true;
    }
    // A failed condition means that a key has just changed, so the next round excludes it.
    states.read(keys, read -> {});
    Arrays.stream(keys).filter(states::isChanged).forEach(onChanged);
    return false;
  }

  /** Gives a large commit more time, so that keeping keys together needs no faster link. */
  static Duration commitTimeout(Duration usual, long bytes) {
    return usual.multipliedBy(1 + (bytes - 1) / USUAL_COMMIT_BYTES);
  }
}
