package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.RateLimit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the writes that exceed the principal's rate limit in the queue, where renewals of leases
 * can overtake them. Nothing can overtake a batch that has its sequence number. Guarded by the
 * engine's lock.
 */
final class WriteRate {
  /** At most this fraction of a second's operations is in flight. */
  private static final int IN_FLIGHT_DIVISOR = 4;

  private int perSecond;

  /** Null if there is no limit. */
  private @Nullable RateLimit tokens;

  private boolean wasRejected;

  /** Sets the limit in operations per second; 0 for none. */
  void limit(int limit, long now) {
    if (limit != perSecond) {
      perSecond = limit;
      tokens = limit == 0 ? null : new RateLimit(limit, now);
      wasRejected = false;
    }
  }

  /** Records that the leader has rejected a batch. Other clients may be using the same quota. */
  void rejected() {
    wasRejected = tokens != null;
  }

  /** Returns whether the batches in flight wait for the quota. */
  boolean wasRejected() {
    return wasRejected;
  }

  /** Returns why writes wait for the rate limit; null unless its quota is used up. */
  @Nullable Failure obstacle(long now) {
    return tokens == null || tokens.available(now) >= Math.max(1, perSecond / IN_FLIGHT_DIVISOR)
        ? null
        : new Failure(
            Failure.Kind.OVERLOADED,
            "this client's writes exceed the rate limit of "
                + perSecond
                + " requests per second; send fewer operations or raise max-requests-per-second");
  }

  /**
   * Returns the number of operations that may be sent now; zero or less if only renewals may.
   *
   * @param mayNumber false if the last free sequence number must be left for a renewal
   */
  long room(Iterable<WriteBatch> inFlight, boolean mayNumber, long now) {
    if (tokens == null) {
      return Long.MAX_VALUE;
    }
    long sent = 0;
    for (WriteBatch batch : inFlight) {
      sent += batch.cost();
    }
    if (wasRejected && sent == 0) {
      // Start again with a small batch.
      tokens.take(Math.max(0, tokens.available(now) - 1), now);
      wasRejected = false;
    }
    return wasRejected || !mayNumber
        ? 0
        : Math.min(tokens.available(now), Math.max(1, perSecond / IN_FLIGHT_DIVISOR) - sent);
  }

  /** Returns a test that accepts consecutive writes until they fill or exceed the {@link #room}. */
  static Predicate<PendingWrite> fill(long room) {
    long[] left = {room};
    return write -> {
      boolean fits = write.isUrgent() || left[0] > 0;
      left[0] -= write.cost();
      return fits;
    };
  }

  /** Counts a new batch. */
  void count(WriteBatch batch, long now) {
    if (tokens != null) {
      tokens.take(batch.cost(), now);
    }
  }
}
