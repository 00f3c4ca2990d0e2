package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.settings.RaftSettings;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Decides how many chunks of a snapshot go into one request. Requests replace the heartbeats, so a
 * slow link needs small ones. On a fast link, handling those would take more time than the data.
 *
 * <p>Requests are large while each round of chunks leaves within two election timeouts. A round
 * exceeds two windows of small requests, so most of the first has then arrived, and a large request
 * takes less than a quarter of an election timeout. If the link then slows down, those in flight
 * arrive too late, so requests stay small if the leader needs this follower's responses. Not
 * thread-safe.
 */
final class ChunkRate {
  static final int MAX_PER_REQUEST = 8;
  static final int ROUND_CHUNKS = 2 * (RaftSettings.SNAPSHOT_WINDOW + MAX_PER_REQUEST);

  private final long maxRoundNanos;
  private final BooleanSupplier hasOtherQuorum;
  private long roundStartNanos;
  private int roundChunks;
  private boolean wasLastRoundFast;

  ChunkRate(Duration electionTimeout, BooleanSupplier hasOtherQuorum, long now) {
    this.hasOtherQuorum = hasOtherQuorum;
    this.maxRoundNanos = 2 * electionTimeout.toNanos();
    this.roundStartNanos = now;
  }

  /** Returns the number of chunks for the next request, once the previous one has been sent. */
  int nextRequest(long now) {
    boolean isFast = now - roundStartNanos < maxRoundNanos;
    if (roundChunks >= ROUND_CHUNKS) {
      wasLastRoundFast = isFast;
      roundStartNanos = now;
      roundChunks = 0;
    }
    boolean isLarge = isFast && wasLastRoundFast && hasOtherQuorum.getAsBoolean();
    int chunks = isLarge ? MAX_PER_REQUEST : 1;
    roundChunks += chunks;
    return chunks;
  }
}
