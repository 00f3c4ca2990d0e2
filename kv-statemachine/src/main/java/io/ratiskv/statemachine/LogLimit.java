package io.ratiskv.statemachine;

import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits the number of entries in the log. It purges the oldest ones even if a follower or a backup
 * holds them, but never those that a restart may need. Thread-safe.
 *
 * <p>The limit keeps the log within a third of the heap. Each entry needs about 280 bytes until it
 * is purged, however little it writes, and the newest entries are cached; {@link
 * io.ratiskv.statemachine.snapshot.LogMemory} divides the share. By default, a snapshot is due
 * after a third of the limit, or after a million entries at most:
 *
 * <pre>
 * Heap      Entries in the log   Entries between two snapshots
 * 128 MiB               95,000                          32,000
 * 512 MiB              383,000                         128,000
 * 2 GiB              1,530,000                         511,000
 * </pre>
 *
 * <p>The log can exceed the limit if {@code snapshot-entries} is -1 or above that interval, if
 * snapshots fail, or if the next one is due before the last one is written.
 *
 * <p>If a follower that catches up after a snapshot lags by half of the limit, the leader writes at
 * most 200 entries per second, so that the follower does not need another snapshot.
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
