package io.ratiskv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps keys alive for as long as this client is alive: the keys that were written with it are
 * deleted, all together, when it ends. The client renews it in the background every third of its
 * time to live, until it is closed. Thread-safe.
 *
 * <p>It ends at the servers if they hear of no renewal for its time to live, because the process,
 * the network or the cluster has stopped for so long. A write with a lease that has ended fails
 * with a {@link LeaseEndedException}. A lease that was lost never comes back: open another one.
 *
 * <p>It has at most 1,000 keys. Other clients of the same principal can't use it.
 */
public sealed interface Lease extends Expiry, AutoCloseable permits KeptLease {
  /** How long it outlives the last renewal. */
  Duration ttl();

  /**
   * Whether the servers still have it for certain. False from the moment on when they may have
   * ended it, and then for good. This client counts the time itself, from before it sent the
   * request that renewed the lease last, and takes off 1 % for clocks of different speed.
   *
   * <p>Asks no server. A process that was paused may have lost its lease since it asked.
   */
  boolean isHeld();

  /**
   * How long {@link #isHeld} stays true if it can't be renewed any more; zero if it isn't held.
   * What needs some time to stop can begin before the lease is lost.
   */
  Duration remaining();

  /**
   * Returns a future that completes when the lease is lost. It completes on a thread of the client,
   * so a busy callback executor cannot delay it. If the lease or its client is closed first, the
   * closing thread cancels the future.
   */
  CompletableFuture<Void> lost();

  /**
   * Ends the lease and deletes its keys. Takes effect after the writes that this client called
   * before. Waits for the answer as a call of {@link KvClient} does. Does nothing if the lease was
   * closed or lost before: the servers end a lost one themselves.
   *
   * @throws KvException if there is no answer; the lease then ends after its time to live
   */
  @Override
  void close();
}
