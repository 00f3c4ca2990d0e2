package io.ratiskv.client.internal.engine;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** The waits of one close. An interrupt only shortens them, so that leases are still released. */
final class CloseWait {
  private static final long BRIEF_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ReentrantLock lock;
  private final Condition changed;
  private long endNanos;
  private boolean wasInterrupted;

  CloseWait(ReentrantLock lock, Condition changed, long timeoutNanos) {
    this.lock = lock;
    this.changed = changed;
    this.endNanos = System.nanoTime() + timeoutNanos;
  }

  /** Counts time that was spent before the close against its timeout. */
  void deduct(long nanos) {
    endNanos -= nanos;
  }

  void shorten() {
    long soon = System.nanoTime() + BRIEF_NANOS;
    endNanos = soon - endNanos < 0 ? soon : endNanos;
  }

  /** Waits for a condition, which is evaluated under the lock. Returns false at the deadline. */
  boolean until(BooleanSupplier condition) {
    lock.lock();
    try {
      while (!condition.getAsBoolean()) {
        long left = endNanos - System.nanoTime();
        if (left <= 0) {
          return false;
        }
        try {
          changed.awaitNanos(left);
        } catch (InterruptedException e) {
          wasInterrupted = true;
          shorten();
        }
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Runs steps that wait for threads to exit, and only then restores the interrupt. */
  void finish(Runnable steps) {
    wasInterrupted |= Thread.interrupted();
    steps.run();
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
