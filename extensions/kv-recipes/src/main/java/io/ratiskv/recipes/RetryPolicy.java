package io.ratiskv.recipes;

import io.ratiskv.client.Transaction;
import io.ratiskv.recipes.JobClaims.Claim;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides where a failed job goes.
 *
 * @param immediateRetries the number of failures that are retried without a delay
 * @param deadLetters null if jobs are retried indefinitely
 */
record RetryPolicy(
    int immediateRetries,
    Duration firstDelay,
    Duration maxDelay,
    int maxAttempts,
    @Nullable JobKeys deadLetters) {
  static final RetryPolicy DEFAULT =
      new RetryPolicy(1, Duration.ofMillis(100), Duration.ofMinutes(1), Integer.MAX_VALUE, null);

  private static final int MAX_ATTEMPTS = 65_535;

  RetryPolicy withBackoff(Duration first, Duration max) {
    if (first.isNegative() || max.compareTo(first) < 0) {
      throw new IllegalArgumentException(
          "backoff must satisfy 0 <= first <= max, got first " + first + " and max " + max);
    }
    // Validate the delay now rather than at the first retry.
    JobWriter.check(max);
    return new RetryPolicy(0, first, max, maxAttempts, deadLetters);
  }

  RetryPolicy withDeadLetters(int attempts, JobKeys queue) {
    if (attempts < 1 || attempts > MAX_ATTEMPTS) {
      throw new IllegalArgumentException(
          "maxAttempts must be between 1 and " + MAX_ATTEMPTS + ", got " + attempts);
    }
    return new RetryPolicy(immediateRetries, firstDelay, maxDelay, attempts, queue);
  }

  boolean isExhausted(int failedAttempts) {
    return failedAttempts >= maxAttempts;
  }

  /**
   * Returns a transaction that moves a failed job to the end of its queue, or without its ID to the
   * dead letters.
   */
  Transaction requeue(JobWriter queue, Claim job, int failedAttempts) {
    // The removal comes first, because the next attempt writes the key of the ID again.
    Transaction move = job.remove(new Transaction());
    if (deadLetters != null && isExhausted(failedAttempts)) {
      var _ =
          new JobWriter(deadLetters, queue.clock())
              .add(move::put, null, job.payload(), Duration.ZERO, 0);
    } else {
      String hash = queue.keys().hashOf(job.key());
      var _ = queue.add(move::put, hash, job.payload(), delay(failedAttempts), failedAttempts);
    }
    return move;
  }

  Duration delay(int failedAttempts) {
    if (failedAttempts <= immediateRetries) {
      return Duration.ZERO;
    }
    double millis =
        Math.scalb((double) firstDelay.toMillis(), failedAttempts - immediateRetries - 1);
    return Duration.ofMillis((long) Math.min(millis, (double) maxDelay.toMillis()));
  }
}
