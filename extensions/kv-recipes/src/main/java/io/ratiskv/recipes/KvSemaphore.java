package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.Optional;

/**
 * A fair distributed semaphore: it limits the number of concurrent holders in the cluster, and
 * grants permits in the order of arrival. Thread-safe.
 *
 * <p>A permit has the guarantees and limits of a {@link KvLock}. The permit of a crashed holder is
 * granted again after its TTL, and {@link KvLock.Held#key} exists for as long as it is held.
 */
public final class KvSemaphore {
  private final TurnQueue queue;

  /**
   * Creates a semaphore. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param permits at least 1, and the same in every process
   * @param ttl how long a permit outlives a crashed holder; at least 1 second
   */
  public KvSemaphore(KvClient kv, String name, int permits, Duration ttl) {
    if (permits < 1) {
      throw new IllegalArgumentException("permits must be at least 1, got " + permits);
    }
    this.queue = TurnQueue.of(kv, name, ttl, "", permits);
  }

  /** Acquires a permit, waiting for as long as necessary. Fails as {@link KvLock#acquire} does. */
  public KvLock.Held acquire() throws InterruptedException {
    return queue.tryAcquire(Deadline.never()).orElseThrow();
  }

  /** Acquires a permit if one becomes free within the timeout; see {@link KvLock#tryAcquire}. */
  public Optional<KvLock.Held> tryAcquire(Duration timeout) throws InterruptedException {
    return queue.tryAcquire(Deadline.after(timeout));
  }
}
