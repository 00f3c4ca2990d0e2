package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Limits;
import java.time.Duration;

/**
 * An expiry after a fixed time.
 *
 * @param millis 0 if the key never expires; -1 to keep the key's current expiry
 */
record TimeToLive(long millis) implements Expiry {
  static final TimeToLive NEVER = new TimeToLive(0);
  static final TimeToLive KEEP = new TimeToLive(-1);

  static TimeToLive of(Duration duration) {
    return new TimeToLive(
        millis(duration, "time to live", Limits.MIN_EXPIRY_MILLIS, Limits.MAX_EXPIRY_MILLIS));
  }

  /**
   * Returns the milliseconds of a duration, rounded up.
   *
   * @throws IllegalArgumentException if the duration is outside the given bounds
   */
  static long millis(Duration duration, String name, long min, long max) {
    requireNonNull(duration, name);
    Duration least = Duration.ofMillis(min);
    Duration most = Duration.ofMillis(max);
    if (duration.compareTo(least) < 0 || duration.compareTo(most) > 0) {
      throw new IllegalArgumentException(
          String.format(
              "%s must be between %s ms and %s days, got %s", name, min, most.toDays(), duration));
    }
    return duration.plusNanos(999_999).toMillis();
  }
}
