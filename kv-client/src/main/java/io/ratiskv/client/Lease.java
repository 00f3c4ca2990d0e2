package io.ratiskv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps keys alive for as long as this client is alive. The keys that are attached to a lease are
 * deleted atomically when it expires or is closed. The client renews it in the background every
 * third of its TTL. Thread-safe.
 *
 * <p>A lease expires if the servers receive no renewal for its TTL, for example during a process
 * pause or a network partition. A write with an expired lease fails with a {@link
 * LeaseEndedException}. A lost lease cannot be recovered: open a new one.
 *
 * <p>A lease has at most 1,000 keys. Other clients cannot use it.
 */
public sealed interface Lease extends Expiry, AutoCloseable permits KeptLease {
  /**
   * Creates a lease for {@link Transaction#open}, without contacting the cluster. Unlike {@link
   * KvClient#lease}, this needs no separate round trip. The lease is not held until a transaction
   * has opened it. Close it even if that transaction fails.
   *
   * @param ttl 1 second to 100 years
   */
  static Lease unopened(KvClient client, Duration ttl) {
    return new KeptLease(client.async().calls(), ttl, System::nanoTime);
  }

  /** Returns how long the lease outlives its last renewal. */
  Duration ttl();

  /**
   * Returns whether the lease is certainly still open. Once the servers may have expired it, the
   * result is permanently false. The client measures the TTL from before it sent the last
   * successful renewal, and subtracts 1% for clock drift.
   *
   * <p>Does not contact a server. A process that is paused after this call may lose the lease
   * before it acts on the result.
   */
  boolean isHeld();

  /**
   * Returns how long {@link #isHeld} stays true if no further renewal succeeds; zero if the lease
   * is not held. Use it to stop work before the lease is lost.
   */
  Duration remaining();

  /**
   * Returns a future that completes when the lease is lost. It completes on a thread of the client,
   * so a busy callback executor cannot delay it. If the lease or its client is closed first, the
   * future is cancelled.
   */
  CompletableFuture<Void> lost();

  /**
   * Closes the lease and deletes its keys, after the writes that this client submitted earlier.
   * Waits for the response, even on an interrupted thread. Does nothing if the lease is already
   * closed or lost.
   *
   * @throws KvException if the request fails or times out; the lease then expires after its TTL
   */
  @Override
  void close();

  /**
   * Closes the lease as {@link #close()} does, but waits at most {@code maxWait}. The request then
   * continues in the background.
   *
   * @throws KvException if the request fails within that time
   */
  void close(Duration maxWait);
}
