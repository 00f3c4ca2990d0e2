package io.ratiskv.cli.continuous;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Lets one server at a time be asked for entries, so that none are transferred twice. A turn
 * expires, so a hung server cannot delay the others. Thread-safe.
 */
final class Turn {
  private static final Duration LIMIT = Duration.ofMillis(500);

  private long number;
  private long endNanos = System.nanoTime();

  /** Waits for the turn, and returns its number. */
  synchronized long take() throws InterruptedException {
    for (long left = endNanos - System.nanoTime(); left > 0; left = endNanos - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    endNanos = System.nanoTime() + LIMIT.toNanos();
    return ++number;
  }

  /** Ends a turn, unless it has expired. */
  synchronized void end(long taken) {
    if (taken == number) {
      endNanos = System.nanoTime();
      notifyAll();
    }
  }
}
