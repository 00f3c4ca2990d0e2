package io.ratiskv.service.commit;

import java.util.concurrent.TimeUnit;

/**
 * Delays a log entry for the clients that have just received a response, like PostgreSQL's {@code
 * commit_delay}. They tend to send their next write immediately. Without the delay they split into
 * two groups, each of which waits for the other's entry.
 *
 * <p>The delay ends when as many writes have arrived as the last entry held, so a single client
 * never waits. A read that waits for the next entry counts too, because its caller sends no write
 * before then. The delay is no longer than that entry took, nor than 5 ms.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class CommitDelay {
  private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** How many of the expected requests have not arrived. */
  private int missing;

  private long endNanos;

  /** Starts a delay after an entry with {@code requests} was in flight for {@code tookNanos}. */
  void entryFinished(int requests, long tookNanos, long now) {
    missing = requests;
    endNanos = now + Math.min(tookNanos, MAX_NANOS);
  }

  void requestArrived() {
    missing = Math.max(0, missing - 1);
  }

  /** Returns the remaining delay; zero or less if there is none. */
  long waitNanos(long now) {
    return missing == 0 ? 0 : endNanos - now;
  }
}
