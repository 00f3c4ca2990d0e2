package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The time at which a wait ends. Any timeout is valid: a negative one counts as zero. Immutable.
 */
final class Deadline {
  /** The longest wait: over a century, but small enough that additions cannot overflow. */
  private static final long MAX_NANOS = Long.MAX_VALUE / 2;

  /** Even the shortest strict deadline must leave time to connect and to take a free lock. */
  private static final long MIN_CALL_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  /** The extra time allowed for the last call of a wait. */
  private static final Duration GRACE = Duration.ofMillis(250);

  private final long startNanos = System.nanoTime();
  private final long nanos;
  private final boolean isStrict;

  private Deadline(long nanos, boolean isStrict) {
    this.nanos = Math.clamp(nanos, 0, MAX_NANOS);
    this.isStrict = isStrict;
  }

  /** Returns a deadline for waiting on other holders. Cluster calls keep the client's timeout. */
  static Deadline after(Duration timeout) {
    return new Deadline(TimeUnit.NANOSECONDS.convert(timeout), false);
  }

  /** Returns a deadline that also bounds the calls to the cluster. */
  static Deadline strict(long nanos) {
    return new Deadline(nanos, true);
  }

  static Deadline never() {
    return new Deadline(MAX_NANOS, false);
  }

  /** Returns the remaining time; zero once it has elapsed. */
  long leftNanos() {
    return Math.max(0, nanos - (System.nanoTime() - startNanos));
  }

  boolean isOver() {
    return leftNanos() == 0;
  }

  /** Returns this deadline, or an earlier one that is {@code timeout} from now. */
  Deadline atMost(Duration timeout) {
    return new Deadline(Math.min(leftNanos(), timeout.toNanos()), false);
  }

  /** Returns the client for the next call, with a shortened timeout if the deadline is strict. */
  KvClient client(KvClient kv) {
    if (!isStrict) {
      return kv;
    }
    long elapsed = System.nanoTime() - startNanos;
    long left = Math.max(nanos + GRACE.toNanos(), MIN_CALL_NANOS) - elapsed;
    return kv.withTimeout(Duration.ofNanos(Math.max(left, GRACE.toNanos())));
  }

  /** Returns how long a failed or interrupted attempt waits until its keys are deleted. */
  Duration cleanup() {
    return isStrict ? GRACE : Recipes.CLEANUP;
  }
}
