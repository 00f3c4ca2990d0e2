package io.ratiskv.ratis;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Asks other servers how much of the log they have applied. Raft does not reveal that: a follower
 * acknowledges a snapshot, and later entries, before it has loaded them. Thread-safe.
 */
public interface AppliedIndices {
  /**
   * Asks a server without blocking.
   *
   * @return a future that completes normally within seconds; empty if the server did not respond
   */
  CompletableFuture<OptionalLong> of(Peer server);
}
