package io.ratiskv.client.internal.leader;

import java.time.Duration;

/**
 * Internal timeouts and backoffs, which users cannot configure.
 *
 * @param silenceNanos a stream is dropped if the server sends nothing for this long while a
 *     response is pending
 * @param stallNanos a stream is dropped if one request has no response for this long
 * @param quietNanos a watch reconnects if the server sends nothing for this long; servers send a
 *     heartbeat every 15 seconds
 * @param sweepNanos the maximum delay in detecting a call's timeout; five times this for scans,
 *     watches and unresponsive servers
 * @param minBackoffNanos the first backoff after a failure
 * @param maxBackoffNanos the maximum backoff
 */
public record Tuning(
    long silenceNanos,
    long stallNanos,
    long quietNanos,
    long sweepNanos,
    long minBackoffNanos,
    long maxBackoffNanos) {
  /** The most extensions of a {@linkplain #timeoutNanos timeout}. */
  public static final int MAX_EXTENSIONS = 2;

  private static final Duration QUIET = Duration.ofSeconds(45);

  /** The defaults. A partitioned leader sends nothing, and an election takes about a second. */
  public static final Tuning DEFAULT =
      of(
          Duration.ofSeconds(2),
          Duration.ofSeconds(10),
          Duration.ofMillis(20),
          Duration.ofMillis(10),
          Duration.ofMillis(500));

  /**
   * Returns how long any stream waits for a silent server. Failed attempts and signs of life extend
   * the time, because quick retries would keep an overloaded server overloaded.
   */
  public long timeoutNanos(int extensions) {
    return (1 + Math.min(extensions, MAX_EXTENSIONS)) * silenceNanos;
  }

  /** Returns how long a virtual thread's call may wait for others: 1 ms by default. */
  public long holdNanos() {
    return minBackoffNanos / 10;
  }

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
