package io.ratiskv.client.internal.engine;

import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Fence;

/** Identifies a batch on the servers. */
public record BatchId(long epoch, long session, long sequence) {
  /**
   * Returns a fence request: the servers return the batch's reply if it was applied, and otherwise
   * guarantee that it never will be.
   *
   * @param firstUnanswered the session's lowest sequence number without a reply, below which the
   *     servers discard their replies; 0 if unknown
   * @param fingerprint a hash of the batch's operations, which distinguishes it from another batch
   *     with the same number; 0 if unknown
   */
  ClientMessage fence(long firstUnanswered, long fingerprint) {
    return ClientMessage.newBuilder()
        .setFence(
            Fence.newBuilder()
                .setSession(session)
                .setSequence(sequence)
                .setFirstUnanswered(firstUnanswered)
                .setFingerprint(fingerprint))
        .build();
  }
}
