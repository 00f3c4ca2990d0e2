package io.ratiskv.statemachine;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits the number of entries in the log. It purges the oldest ones even if a follower or a backup
 * holds them, but never those that a restart may need. Thread-safe.
 */
final class LogLimit {
  /** The log is purged this many times while it turns over once. */
  private static final int STEPS = 32;

  private final long maxEntries;
  private final LongSupplier coveredIndex;
  private final LongConsumer purge;

  /** Only avoids repeated purges, so a lost update is harmless. */
  private volatile long purgedIndex;

  /**
   * Creates a limit.
   *
   * @param coveredIndex returns {@link
   *     io.ratiskv.statemachine.snapshot.SnapshotStorage#coveredIndex}
   * @param purge purges the log up to an index
   */
  LogLimit(long maxEntries, LongSupplier coveredIndex, LongConsumer purge) {
    this.maxEntries = maxEntries;
    this.coveredIndex = coveredIndex;
    this.purge = purge;
  }

  long maxEntries() {
    return maxEntries;
  }

  /** Purges the entries beyond the limit. The caller must not hold the apply lock. */
  void enforce(long appliedIndex) {
    if (appliedIndex <= maxEntries) {
      return;
    }
    long excess = appliedIndex - maxEntries;
    long step = Math.max(1, maxEntries / STEPS);
    long index = Math.min(excess - excess % step, coveredIndex.getAsLong());
    if (index > purgedIndex) {
      purgedIndex = index;
      purge.accept(index);
    }
  }

  /** Returns whether the log stays beyond the limit until another snapshot is taken. */
  boolean needsSnapshot(long appliedIndex) {
    return appliedIndex - coveredIndex.getAsLong() > maxEntries;
  }
}
