package io.ratiskv.cli.transfer;

import io.ratiskv.cli.transfer.KeyStates.State;
import io.ratiskv.cli.transfer.UndoRecord.Position;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.IntConsumer;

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

  /** Thrown if an undo cannot continue, although no call has failed. */
  static final class Stopped extends RuntimeException {
    private static final long serialVersionUID = 1;

    Stopped(String reason) {
      super(reason);
    }
  }

  /** Handles all keys. Throws the exception of a failed call. */
  void run() {
    boolean hasSkipped = false;
    for (int start = 0; start < plan.keys(); ) {
      int end = endOfCommit(start);
      int[] keys = steps.keys(start, end).filter(states::isDamaged).toArray();
      hasSkipped |= steps.keys(start, end).anyMatch(states::isChanged);
      Position after = new Position(end, hasSkipped);
      Duration scaled = commitTimeout(timeout, Arrays.stream(keys).map(plan::commitBytes).sum());
      if (keys.length == 0 || record.commit(() -> transaction(keys), after, scaled)) {
        Arrays.stream(keys).forEach(key -> states.set(key, State.RESTORED));
        progress.accept(keys.length);
        start = end;
      } else {
        // A failed condition means that a key has just changed, so the next round excludes it.
        states.read(keys, read -> {});
        Arrays.stream(keys).filter(states::isChanged).forEach(onChanged);
      }
    }
  }

  private int endOfCommit(int start) {
    int end = start;
    for (long parts = 0, bytes = 0; end < plan.keys(); ) {
      int[] step = steps.stepAt(end);
      boolean isFirst = parts == 0;
      for (int key : step) {
        if (states.isDamaged(key)) {
          parts += plan.commitParts(key);
          bytes += plan.commitBytes(key);
          if (!isFirst && (bytes > USUAL_COMMIT_BYTES || !steps.fits(parts, bytes))) {
            return end;
          }
        }
      }
      end += step.length;
    }
    return end;
  }

  /** Gives a large commit more time, so that keeping keys together needs no faster link. */
  static Duration commitTimeout(Duration usual, long bytes) {
    return usual.multipliedBy(1 + (bytes - 1) / USUAL_COMMIT_BYTES);
  }

  private Transaction transaction(int[] keys) {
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
    return transaction;
  }
}
