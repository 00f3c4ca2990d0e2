package io.ratiskv.client.internal.engine;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * Detects that the process was paused, as by a checkpoint: much time has passed between two
 * readings of the clocks. Both clocks are read, because either may stand still during the pause or
 * be reset by a restore. Thread-safe.
 */
final class Pauses {
  /** How often {@link #totalNanos} must be called while the process runs. */
  static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long MIN_PAUSE_NANOS = 3 * INTERVAL_NANOS;

  private record Reading(long nanos, long wallMillis, long totalNanos) {}

  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final AtomicReference<Reading> last;

  Pauses(LongSupplier nanoTime, LongSupplier wallMillis) {
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    last = new AtomicReference<>(new Reading(nanoTime.getAsLong(), wallMillis.getAsLong(), 0));
  }

  /** Returns the sum of all pauses, including one that has just ended. Only differences count. */
  long totalNanos() {
    while (true) {
      Reading before = requireNonNull(last.get());
      long nanos = nanoTime.getAsLong();
      long millis = wallMillis.getAsLong();
      long gap =
          Math.max(
              Math.abs(nanos - before.nanos),
              TimeUnit.MILLISECONDS.toNanos(Math.abs(millis - before.wallMillis)));
      long total = before.totalNanos + (gap < MIN_PAUSE_NANOS ? 0 : gap);
      if (gap < INTERVAL_NANOS / 2
          || last.compareAndSet(before, new Reading(nanos, millis, total))) {
        return total;
      }
    }
  }
}
