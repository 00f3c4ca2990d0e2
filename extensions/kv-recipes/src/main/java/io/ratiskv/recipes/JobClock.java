package io.ratiskv.recipes;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/** A queue's time, in milliseconds, and the order of the jobs that it adds. Thread-safe. */
final class JobClock {
  /** Shared by all queues, so that the jobs of a process keep their order. */
  static final JobClock SYSTEM = new JobClock(InstantSource.system());

  /** The place of a job in its queue. The sequence number is unsigned. */
  record Stamp(long millis, int sequence) {}

  private static final Instant END = Instant.ofEpochMilli(JobKeys.MAX_MILLIS + 1);

  /** Guarded by this class, as is {@link #lastMillis}. */
  private static int sequence;

  private final InstantSource source;
  private long lastMillis;

  JobClock(InstantSource source) {
    this.source = source;
  }

  long millis() {
    return toMillis(source.instant(), "the time of the queue's clock");
  }

  boolean isDue(long dueMillis) {
    return dueMillis <= millis();
  }

  /** Returns a place behind all earlier results, even if the clock has stepped back. */
  Stamp next() {
    long now = millis();
    synchronized (JobClock.class) {
      boolean wrapsAround = ++sequence == 0;
      lastMillis = Math.max(now, wrapsAround ? lastMillis + 1 : lastMillis);
      return new Stamp(lastMillis, sequence);
    }
  }

  /** Returns a place at the end of a delay. */
  Stamp after(Duration delay) {
    return new Stamp(toMillis(source.instant().plus(delay), "the delay's end"), next().sequence());
  }

  /** Converts an instant that a key can hold, and otherwise throws. */
  static long toMillis(Instant instant, String name) {
    if (instant.isBefore(Instant.EPOCH) || !instant.isBefore(END)) {
      throw new IllegalArgumentException(
          "%s must be at least %s and before %s, got %s"
              .formatted(name, Instant.EPOCH, END, instant));
    }
    return instant.toEpochMilli();
  }
}
