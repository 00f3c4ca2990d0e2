package io.ratiskv.service.commit;

import java.util.concurrent.TimeUnit;

/**
 * How long an entry that could be submitted waits for more requests. Clients that were just
 * answered tend to send their next request at once, and an entry with all of these costs hardly
 * more than one with half of them. (PostgreSQL's {@code commit_delay} and {@code commit_siblings}
 * do the same.)
 *
 * <p>The wait ends when as many requests have arrived as the last entry answered. It is never
 * longer than that entry took, nor than 5 ms. So a lone client never waits. If the clients don't
 * come back, the next entries don't wait; each time this happens again, twice as many.
 *
 * <p>One response can trigger two requests, as the release of a contended lock does. So if two
 * single requests have just missed each other, the next entry waits for two.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class CommitDelay {
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int MAX_SKIPPED = 64;

  /** How many requests the next entry waits for; 0 if it doesn't wait. */
  private int expected;

  /** How many of the expected requests have not arrived. */
  private int missing;

  private long endNanos;

  /** Whether the last entry held a single request, while another one waited for it. */
  private boolean wasOneOfTwo;

  /** How many more entries don't wait. */
  private int toSkip;

  /** How many entries didn't wait after the last wait that was in vain. */
  private int skipped;

  /**
   * An entry was applied and its requests are answered.
   *
   * @param requests in this entry
   * @param waiting the requests that arrived while it was in flight
   * @param tookNanos since the entry was submitted
   */
  void answered(int requests, int waiting, long tookNanos, long now) {
    if (toSkip > 0) {
      toSkip--;
      expected = 0;
    } else {
      expected = requests == 1 && waiting == 0 && wasOneOfTwo ? 2 : requests;
    }
    wasOneOfTwo = requests == 1 && waiting > 0;
    missing = expected;
    endNanos = now + Math.min(tookNanos, MAX_WAIT_NANOS);
  }

  /** A request has arrived. */
  void arrived() {
    if (missing > 0) {
      missing--;
    }
  }

  /** How long the next entry still has to wait; zero or less: not at all. */
  long waitNanos(long now) {
    return missing == 0 ? 0 : endNanos - now;
  }

  /** An entry is submitted. If its wait was in vain, the next entries don't wait. */
  void submitted() {
    if (missing > expected / 2) {
      skipped = Math.min(MAX_SKIPPED, Math.max(1, 2 * skipped));
      toSkip = skipped;
    } else if (expected > 0) {
      skipped = 0;
    }
    expected = 0;
    missing = 0;
  }
}
