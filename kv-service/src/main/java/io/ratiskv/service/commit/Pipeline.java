package io.ratiskv.service.commit;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides how many entries and leadership checks may overlap, from the network round-trip time to
 * the followers. Near followers are limited by CPU, where few large entries are cheapest. Distant
 * ones are limited by the network, where waiting for the previous entry costs a round trip.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class Pipeline {
  /** Above this round-trip time the followers are distant. On one machine it is far lower. */
  private static final long DISTANT_NANOS = TimeUnit.MICROSECONDS.toNanos(1500);

  /** The most entries, or checks, in flight. */
  private static final int MAX_IN_FLIGHT = 32;

  /** How many of them leave in a round trip; the rest is reserve for the time on disk. */
  private static final int STEPS_PER_ROUND_TRIP = 24;

  /** An entry that is in flight for more round trips than this is not waiting for the network. */
  private static final int MAX_ROUND_TRIPS = 3;

  /** What an entry may take in addition, on the servers and their disks. */
  private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Longer than most pauses of a follower. */
  private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LongSupplier roundTripNanos;

  /** When the last write arrived. */
  private long writtenNanos;

  /** When each entry in flight was taken, oldest first. */
  private final ArrayDeque<Long> takenNanos = new ArrayDeque<>();

  Pipeline(LongSupplier roundTripNanos, long now) {
    this.roundTripNanos = roundTripNanos;
    this.writtenNanos = now - TimeUnit.HOURS.toNanos(1);
  }

  void written(long now) {
    writtenNanos = now;
  }

  void entryTaken(long now) {
    takenNanos.add(now);
  }

  void entryFinished() {
    takenNanos.poll();
  }

  int entriesInFlight() {
    return takenNanos.size();
  }

  boolean isDistant() {
    return roundTripNanos.getAsLong() >= DISTANT_NANOS;
  }

  /** The time between two overlapping entries or checks. */
  long intervalNanos() {
    return Math.max(MIN_INTERVAL_NANOS, roundTripNanos.getAsLong() / STEPS_PER_ROUND_TRIP);
  }

  /** The time after which a response from a quorum is overdue. */
  long timeoutNanos() {
    return MARGIN_NANOS + 2 * roundTripNanos.getAsLong();
  }

  /** Whether another check may overlap those in flight. */
  boolean admitsCheck(int inFlight) {
    return isDistant() && inFlight < MAX_IN_FLIGHT;
  }

  /**
   * Whether another entry may overlap those in flight. If the oldest is overdue, more entries would
   * only queue up for a CPU or a disk, or keep a partitioned leader from stepping down.
   */
  boolean admitsEntry(long now) {
    Long oldest = takenNanos.peek();
    return oldest != null
        && admitsCheck(takenNanos.size())
        && now - oldest < MAX_ROUND_TRIPS * roundTripNanos.getAsLong() + WRITE_NANOS;
  }

  /** Whether writes are frequent enough that reads should travel in their stream of entries. */
  boolean carriesWrites(long now) {
    return now - writtenNanos < 4 * roundTripNanos.getAsLong();
  }
}
