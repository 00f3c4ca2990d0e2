package io.ratiskv.protocol;

import java.util.concurrent.TimeUnit;

/**
 * The rule for when a queue sends its next batch: a bounded window, paced by the round-trip time.
 * Clients use it for writes and for reads, the leader for log entries and for leadership checks.
 *
 * <p>A batch costs about the same whatever it holds, so it keeps filling until the previous one is
 * acknowledged. But over a slow network that wait would add up to a round trip. Batches are
 * therefore spread evenly over the round trip, for as long as the network explains why the oldest
 * one is still in flight. On a fast network it never does.
 *
 * @param window the maximum number of batches in flight
 * @param unpaced how many batches in flight may be sent without any wait
 */
public record Pacing(int window, int unpaced) {
  /** The wait of a batch that only an acknowledgement can release. Safe to add to a clock value. */
  public static final long UNTIL_ACKNOWLEDGED = TimeUnit.HOURS.toNanos(1);

  /** Paced batches are at least this far apart, which bounds their CPU cost. */
  private static final long MIN_INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(1500);

  /** A batch in flight for this many round trips is waiting for a CPU, a disk or a dead server. */
  private static final int MAX_ROUND_TRIPS = 3;

  /**
   * Returns how long the next batch must wait, in nanoseconds; 0 if it is due. A pure function.
   *
   * @param inFlight the number of batches that were sent and are not acknowledged
   * @param isLarge whether the next batch is so large that waiting would gain little
   * @param oldestAgeNanos the time since the oldest batch in flight was sent
   * @param newestAgeNanos the time since the last batch was sent
   * @param roundTripNanos the {@link RecentMinimum} of the round-trip time; 0 if it is unknown
   */
  public long waitNanos(
      int inFlight,
      boolean isLarge,
      long oldestAgeNanos,
      long newestAgeNanos,
      long roundTripNanos) {
    if (inFlight >= window) {
      return UNTIL_ACKNOWLEDGED;
    }
    if (inFlight < unpaced || isLarge) {
      return 0;
    }
    if (roundTripNanos < unpaced * MIN_INTERVAL_NANOS) {
      // The unpaced batches already leave as often as paced ones could.
      return UNTIL_ACKNOWLEDGED;
    }
    long interval = Math.max(MIN_INTERVAL_NANOS, roundTripNanos / window);
    long wait = Math.max(0, interval - newestAgeNanos);
    return oldestAgeNanos + wait < MAX_ROUND_TRIPS * roundTripNanos ? wait : UNTIL_ACKNOWLEDGED;
  }
}
