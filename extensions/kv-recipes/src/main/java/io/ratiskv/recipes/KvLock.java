package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Lease;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A fair distributed lock: one holder in the cluster at a time, in the order of arrival.
 * Thread-safe. Not reentrant: a thread that holds the lock and acquires it again waits for itself.
 *
 * <pre>{@code
 * KvLock lock = new KvLock(kv, "locks/report", Duration.ofSeconds(10));
 * try (KvLock.Held held = lock.acquire()) {
 *   kv.commit(new Transaction().when(held.key(), If.exists()).put("report", write()));
 * }
 * }</pre>
 *
 * <p>If a holder crashes or is partitioned, the lock is released after its TTL. A holder that was
 * paused for longer may continue briefly without knowing it. Therefore fence the protected work:
 * with the {@linkplain Held#key key} in this cluster, and with the {@linkplain Held#token token} in
 * other systems.
 *
 * <p>Each holder and waiter has a key that starts with the lock's name and {@code #}. The client
 * needs read and write permission for that prefix.
 */
public final class KvLock {
  private final TurnQueue queue;

  /**
   * Creates a lock. Does not contact the cluster.
   *
   * @param name identifies the lock; not empty, and without {@code #}
   * @param ttl how long the lock outlives a crashed holder; at least 1 second
   */
  public KvLock(KvClient kv, String name, Duration ttl) {
    this.queue = TurnQueue.of(kv, name, ttl, "", 1);
  }

  /**
   * Acquires the lock, waiting for as long as necessary.
   *
   * @throws KvException if the cluster is unavailable or rejects a request; the lock is then not
   *     held, whatever the exception's outcome
   * @throws InterruptedException if the thread is interrupted; the lock is then not held
   */
  public Held acquire() throws InterruptedException {
    return queue.tryAcquire(Deadline.never()).orElseThrow();
  }

  /**
   * Acquires the lock if it becomes free within the timeout. Each call to the cluster can take up
   * to the client's timeout in addition.
   *
   * @param timeout zero or negative to acquire the lock only if it is free
   * @return empty if the timeout elapsed
   * @throws KvException as for {@link #acquire}
   * @throws InterruptedException as for {@link #acquire}
   */
  public Optional<Held> tryAcquire(Duration timeout) throws InterruptedException {
    return queue.tryAcquire(Deadline.after(timeout));
  }

  /** An acquired lock or permit. Any thread may use and close it. */
  public static final class Held implements AutoCloseable {
    private final Lease lease;
    private final String key;
    private final long version;
    private final Runnable release;
    private final AtomicBoolean isReleased = new AtomicBoolean();

    Held(Lease lease, String key, long version, Runnable release) {
      this.lease = lease;
      this.key = key;
      this.version = version;
      this.release = release;
    }

    Lease lease() {
      return lease;
    }

    /**
     * Returns the fencing token, which is greater than the tokens of all earlier holders. A
     * protected resource should reject a token that is smaller than one it has already seen.
     */
    public long token() {
      return version;
    }

    /**
     * Returns a key that exists for as long as the lock is held. A transaction that requires this
     * key to exist cannot take effect after the lock is lost or released.
     */
    public String key() {
      return key;
    }

    /**
     * Returns whether the lock is still held. The result is false from the moment when the servers
     * may have granted it to another holder. Does not contact the cluster.
     */
    public boolean isHeld() {
      return !isReleased.get() && lease.isHeld();
    }

    /**
     * Returns how long {@link #isHeld} stays true if the cluster becomes unreachable now; zero if
     * the lock is not held. Use it to stop work before the lock is lost.
     */
    public Duration remaining() {
      return isReleased.get() ? Duration.ZERO : lease.remaining();
    }

    /**
     * Returns a future that completes, on a thread of the client, when the lock is lost because its
     * lease could not be renewed. It is cancelled when the lock is released or its client closed.
     */
    public CompletableFuture<Void> lost() {
      return lease.lost();
    }

    /**
     * Releases the lock, even on an interrupted thread. If the cluster is unreachable, no exception
     * is thrown and the lock is released after its TTL. Closing again does nothing.
     */
    @Override
    public void close() {
      if (isReleased.compareAndSet(false, true)) {
        release.run();
      }
    }
  }
}
