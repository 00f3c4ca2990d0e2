package io.ratiskv.client.internal.engine;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Refusal;

/**
 * Limits the bytes of a client's write batches in flight, once the leader has lacked the memory for
 * one. The leader must receive a batch to reject it, and then rejects all later ones too. Clients
 * that kept resending all of them would leave it no time for anything else.
 *
 * <p>Each such rejection halves the window, and responses widen it again. It is fully open at
 * first, and never holds back the oldest batch. Guarded by the engine's lock.
 */
final class SendWindow {
  private static final long MAX_BYTES = (long) Limits.SESSION_WINDOW * Limits.MAX_BATCH_BYTES;

  /** Small batches keep their pipelining. */
  private static final long MIN_BYTES = Limits.MAX_VALUE_BYTES / 4;

  /** A response widens the window by this fraction of its batch. */
  private static final int GROWTH_DIVISOR = 8;

  private long bytes = MAX_BYTES;

  /** Returns whether a batch may be sent while earlier ones of this total size lack a response. */
  boolean allows(long earlierBytes) {
    return earlierBytes < bytes;
  }

  /** Records a refusal with the code OVERLOADED. */
  void rejected(Refusal refusal) {
    if (refusal.getActual() > refusal.getLimit()) {
      bytes = Math.max(MIN_BYTES, bytes / 2);
    } else {
      // A quota reports no excess. It admits the batches once it has seen a renewal behind them.
      open();
    }
  }

  /** Records the response to a batch of this size. */
  void answered(long batchBytes) {
    bytes = Math.min(MAX_BYTES, bytes + batchBytes / GROWTH_DIVISOR);
  }

  /** Removes the limit. */
  void open() {
    bytes = MAX_BYTES;
  }
}
