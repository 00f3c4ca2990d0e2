package io.ratiskv.recipes;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A {@link KvLock} that implements {@link Lock}. The owning thread may lock it again, and must
 * unlock it as often. Threads that share one instance queue locally; only the first of them waits
 * in the cluster.
 *
 * <p>The owner is a thread, as for {@link ReentrantLock}. On a worker of a {@code ForkJoinPool}, do
 * not wait for a future or a parallel stream of your own inside the lock: the worker may run other
 * tasks meanwhile, and they would own the lock too. The calls and futures of the client never do
 * so.
 *
 * <p>If the cluster is unavailable, the locking methods throw a {@link KvException} and the lock is
 * not held; {@link #tryLock(long, TimeUnit)} returns false instead once its time has elapsed.
 *
 * <p>{@link Lock} cannot report that a lock was lost, so fence the protected work with the key or
 * token of {@link #held}. If a thread locks again after it lost the lock, it acquires the lock
 * again, with a new key and token, until the matching {@link #unlock}. The outer section keeps its
 * lost key and token, so its fencing checks still fail.
 */
public final class KvReentrantLock implements Lock {
  /** One acquisition of the distributed lock, with the local hold count at which it was made. */
  private record Section(KvLock.Held held, int holdCount) {}

  private final ReentrantLock local = new ReentrantLock(true);
  private final TurnQueue queue;

  /** The acquisitions, innermost first; all but the first were lost. Guarded by the local lock. */
  private final Deque<Section> sections = new ArrayDeque<>();

  /**
   * Creates a lock that excludes every {@link KvLock} and {@code KvReentrantLock} with this name.
   *
   * @param name not empty, and without {@code #}
   * @param ttl how long the lock outlives a crashed holder; at least 1 second
   */
  public KvReentrantLock(KvClient kv, String name, Duration ttl) {
    queue = TurnQueue.of(kv, name, ttl, "", 1);
  }

  @Override
  public void lock() {
    local.lock();
    var _ = enterUninterruptibly(Deadline.never());
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    local.lockInterruptibly();
    var _ = enter(Deadline.never());
  }

  @Override
  public boolean tryLock() {
    return local.tryLock() && enterUninterruptibly(Deadline.after(Duration.ZERO));
  }

  /**
   * Acquires the lock if it becomes free within the given time. If the cluster does not respond,
   * returns false about half a second after that time, or after about 2 seconds if that is later.
   */
  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    Deadline deadline = Deadline.strict(unit.toNanos(time));
    try {
      return local.tryLock(deadline.leftNanos(), TimeUnit.NANOSECONDS) && enter(deadline);
    } catch (DeadlineExceededException e) {
      return false;
    }
  }

  /** Acquires the lock in the cluster. If that fails, releases the local lock. */
  private boolean enter(Deadline deadline) throws InterruptedException {
    boolean isEntered = false;
    try {
      isEntered = acquire(deadline);
      return isEntered;
    } finally {
      if (!isEntered) {
        local.unlock();
      }
    }
  }

  private boolean enterUninterruptibly(Deadline deadline) {
    boolean interrupted = false;
    boolean isEntered = false;
    try {
      while (true) {
        try {
          isEntered = acquire(deadline);
          return isEntered;
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (!isEntered) {
        local.unlock();
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean acquire(Deadline deadline) throws InterruptedException {
    if (!sections.isEmpty() && held().isHeld()) {
      return true;
    }
    KvLock.Held held = queue.tryAcquire(deadline).orElse(null);
    if (held != null) {
      sections.push(new Section(held, local.getHoldCount()));
    }
    return held != null;
  }

  /**
   * Undoes the last lock call of this thread, and releases the lock in the cluster if that call
   * acquired it. If the cluster is unreachable, the lock is released after its TTL.
   *
   * @throws IllegalMonitorStateException if this thread has not locked the lock
   */
  @Override
  public void unlock() {
    KvLock.Held held = held();
    try {
      if (sections.element().holdCount() == local.getHoldCount()) {
        sections.pop();
        held.close();
      }
    } finally {
      local.unlock();
    }
  }

  /**
   * Returns the key, token and state of the current section's acquisition.
   *
   * @throws IllegalMonitorStateException if this thread has not locked the lock
   */
  public KvLock.Held held() {
    if (!local.isHeldByCurrentThread()) {
      throw new IllegalMonitorStateException("the current thread does not hold the lock");
    }
    return sections.element().held();
  }

  /** Throws {@link UnsupportedOperationException}. */
  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a distributed lock does not support conditions");
  }
}
