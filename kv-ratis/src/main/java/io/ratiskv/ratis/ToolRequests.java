package io.ratiskv.ratis;

import java.util.concurrent.CompletableFuture;

/**
 * Executes the requests of Ratis's tools, on whichever member they concern. No method blocks. The
 * caller has the admin role.
 */
public interface ToolRequests {
  /** Takes a snapshot on a member, and completes with its index once it is on disk. */
  CompletableFuture<Long> takeSnapshot(String member);

  /** Asks the leader to transfer its leadership to a member, and completes once that one leads. */
  CompletableFuture<?> transferLeadership(String member);
}
