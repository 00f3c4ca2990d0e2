package io.ratiskv.client.internal.leader;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff with jitter. The delay doubles up to a maximum until it is reset, and each
 * delay is randomly shortened by up to half.
 */
public final class Backoff {
  private final long minNanos;
  private final long maxNanos;
  private long nanos;
  private boolean on;
  private long endNanos;

  public Backoff(Tuning tuning) {
    minNanos = tuning.minBackoffNanos();
    maxNanos = tuning.maxBackoffNanos();
    nanos = minNanos;
  }

  /** Returns the next delay in nanoseconds. */
  public long next() {
    return next(maxNanos);
  }

  /** Returns the next delay, capped at {@code most} nanoseconds. */
  long next(long most) {
    long whole = Math.min(nanos, most);
    nanos = Math.min(2 * nanos, maxNanos);
    return whole - ThreadLocalRandom.current().nextLong(whole / 2 + 1);
  }

  /** Resets the delay to its minimum, after a success. */
  public void reset() {
    nanos = minNanos;
  }

  /** Starts a backoff period unless one is running, so a burst of refusals starts only one. */
  public void start(long now) {
    if (!on) {
      on = true;
      endNanos = now + next();
    }
  }

  public boolean isOn(long now) {
    on = on && endNanos - now > 0;
    return on;
  }

  public void stop() {
    on = false;
  }

  /** Returns the end of the running backoff period, or {@code moment} if that is earlier. */
  public long endOr(long moment) {
    return on && endNanos - moment < 0 ? endNanos : moment;
  }
}
