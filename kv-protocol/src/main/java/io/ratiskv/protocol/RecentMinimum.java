package io.ratiskv.protocol;

import java.time.Duration;

/**
 * The minimum of the samples in the last one to two periods. For response times, it estimates the
 * network latency: queueing and CPU contention delay only some responses, but distance delays all
 * of them.
 *
 * <p>Not thread-safe.
 */
public final class RecentMinimum {
  private final long periodNanos;
  private long previous = Long.MAX_VALUE;
  private long current = Long.MAX_VALUE;
  private long periodStartNanos;

  public RecentMinimum(Duration period) {
    this.periodNanos = period.toNanos();
  }

  /** Adds a sample that was taken at {@code now}, a value of {@link System#nanoTime}. */
  public void add(long sample, long now) {
    if (current == Long.MAX_VALUE || now - periodStartNanos >= periodNanos) {
      previous = current;
      current = sample;
      periodStartNanos = now;
    }
    current = Math.min(current, sample);
  }

  /** Returns the minimum, or 0 before the first sample. It changes only when a sample is added. */
  public long get() {
    return current == Long.MAX_VALUE ? 0 : Math.min(previous, current);
  }
}
