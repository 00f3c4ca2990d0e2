package io.ratiskv.client.internal.leader;

import java.time.Duration;

/**
 * Timeouts and pauses that no user needs to set.
 *
 * @param silenceNanos a stream is dropped if the server says nothing for so long while an answer is
 *     due
 * @param stallNanos a stream is dropped if one request stays unanswered for so long
 * @param quietNanos a watch leaves a server that says nothing for so long; a server says something
 *     every 15 seconds
 * @param sweepNanos the maximum delay with which a call's deadline is noticed; five times as much
 *     for scans, watches and silent servers
 * @param minBackoffNanos the first pause after a failure
 * @param maxBackoffNanos the longest pause
 */
public record Tuning(
    long silenceNanos,
    long stallNanos,
    long quietNanos,
    long sweepNanos,
    long minBackoffNanos,
    long maxBackoffNanos) {
  private static final Duration QUIET = Duration.ofSeconds(45);

  /** An isolated leader is silent, and an election takes about a second. */
  public static final Tuning DEFAULT =
      of(
          Duration.ofSeconds(2),
          Duration.ofSeconds(10),
          Duration.ofMillis(20),
          Duration.ofMillis(10),
          Duration.ofMillis(500));

  public static Tuning of(
      Duration silence, Duration stall, Duration sweep, Duration minBackoff, Duration maxBackoff) {
    return new Tuning(
        silence.toNanos(),
        stall.toNanos(),
        QUIET.toNanos(),
        sweep.toNanos(),
        minBackoff.toNanos(),
        maxBackoff.toNanos());
  }
}
