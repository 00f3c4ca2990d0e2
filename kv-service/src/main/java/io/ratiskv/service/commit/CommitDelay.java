package io.ratiskv.service.commit;

import java.util.concurrent.TimeUnit;

/**
 * Delays a log entry for the clients that have just received a response, like PostgreSQL's {@code
 * commit_delay}. They tend to send their next request immediately. Without the delay they split
 * into two groups, each of which waits for the other's entry.
 *
 * <p>The delay ends when as many requests have arrived as the last entry held, so a single client
 * never waits. It is no longer than that entry took, nor than 5 ms.
 *
 * <p>If entries are slow because of their work, and not because of the disk or the network, two
 * groups are faster: the clients prepare one entry while the servers process the other. The delay
 * then ends as soon as the next entry is large.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class CommitDelay {
  private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** From this size on, the work for an entry's writes outweighs its fixed work. */
  private static final long LARGE_BYTES = 16 << 10;

  /**
   * An entry is slow because of its work if applying it takes this fraction of its time or more.
   */
  private static final int APPLY_DIVISOR = 8;

  /** How many of the expected requests have not arrived. */
  private int missing;

  private long endNanos;

  /** Whether the last entry was slow because of its work. */
  private boolean isWorkBound;

  /**
   * Starts a delay after an entry with {@code requests} was in flight for {@code tookNanos}.
   *
   * @param applyNanos the part of that time in which the leader applied the entry
   */
  void entryFinished(int requests, long tookNanos, long applyNanos, long now) {
    isWorkBound = applyNanos * APPLY_DIVISOR >= tookNanos;
    missing = requests;
    endNanos = now + Math.min(tookNanos, MAX_NANOS);
  }

  void requestArrived() {
    missing = Math.max(0, missing - 1);
  }

  /** Returns the remaining delay for writes of this size; zero or less if there is none. */
  long waitNanos(long waitingBytes, long now) {
    return missing == 0 || (isWorkBound && waitingBytes >= LARGE_BYTES) ? 0 : endNanos - now;
  }
}
