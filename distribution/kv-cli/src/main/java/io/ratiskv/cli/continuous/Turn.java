package io.ratiskv.cli.continuous;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets one server at a time be asked for entries, so that none are transferred twice. A turn
 * expires, so a hung server cannot delay the others. Thread-safe.
 */
final class Turn {
  private static final Duration MIN_LIMIT = Duration.ofMillis(500);

  /** The duration of a smaller reply says little about the link. */
  private static final int LARGE_REPLY_BYTES = 32 << 10;

  private Duration limit = MIN_LIMIT;
  private long number;
  private long endNanos = System.nanoTime();

  /** Waits for the turn, and returns its number. */
  synchronized long take() throws InterruptedException {
    for (long left = endNanos - System.nanoTime(); left > 0; left = endNanos - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    endNanos = System.nanoTime() + limit().toNanos();
    return ++number;
  }

  /** Gives the next turns time for a reply like this one, which a slow link needs. */
  synchronized void replied(int bytes, Duration duration) {
    Duration needed = bytes < LARGE_REPLY_BYTES ? MIN_LIMIT : duration.multipliedBy(2);
    limit = Collections.max(List.of(MIN_LIMIT, needed));
  }

  synchronized Duration limit() {
    return limit;
  }

  /** Ends a turn, unless it has expired. */
  synchronized void end(long taken) {
    if (taken == number) {
      endNanos = System.nanoTime();
      notifyAll();
    }
  }
}
