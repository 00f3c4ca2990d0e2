package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.Optional;

/**
 * A fair distributed lock that is held by one writer or by any number of readers. Readers do not
 * overtake a waiting writer. Thread-safe.
 *
 * <p>It has the guarantees and limits of a {@link KvLock}. A read lock cannot be upgraded: release
 * it first. A reader that finds other holders or waiters lists all of them, so the lock suits a few
 * hundred concurrent readers.
 */
public final class KvReadWriteLock {
  private final TurnQueue readers;
  private final TurnQueue writers;

  /**
   * Creates a lock. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param ttl how long the lock outlives a crashed holder; at least 1 second
   */
  public KvReadWriteLock(KvClient kv, String name, Duration ttl) {
    readers = TurnQueue.shared(kv, name, ttl, "reader");
    writers = TurnQueue.of(kv, name, ttl, "writer", 1);
  }

  /**
   * Acquires the read lock, waiting until all earlier writers have left. Fails as {@link
   * KvLock#acquire} does.
   */
  public KvLock.Held acquireToRead() throws InterruptedException {
    return readers.tryAcquire(Deadline.never()).orElseThrow();
  }

  /**
   * Acquires the read lock if it is available within the timeout; see {@link KvLock#tryAcquire}.
   */
  public Optional<KvLock.Held> tryAcquireToRead(Duration timeout) throws InterruptedException {
    return readers.tryAcquire(Deadline.after(timeout));
  }

  /**
   * Acquires the write lock, waiting until all earlier readers and writers have left. Fails as
   * {@link KvLock#acquire} does.
   */
  public KvLock.Held acquireToWrite() throws InterruptedException {
    return writers.tryAcquire(Deadline.never()).orElseThrow();
  }

  /**
   * Acquires the write lock if it is available within the timeout; see {@link KvLock#tryAcquire}.
   */
  public Optional<KvLock.Held> tryAcquireToWrite(Duration timeout) throws InterruptedException {
    return writers.tryAcquire(Deadline.after(timeout));
  }
}
