package io.ratiskv.recipes;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A task of which one run serves all threads that have asked for it before it began. Runs usually
 * do not overlap, but must be correct if they do. Thread-safe.
 */
final class SharedTask {
  /** Limits the wait for a run, so that threads do not time out one after another in an outage. */
  private static final long MAX_WAIT_SECONDS = 1;

  private final Runnable task;
  private final ReentrantLock running = new ReentrantLock();
  private final AtomicLong lastBegun = new AtomicLong();
  private final AtomicLong lastCompleted = new AtomicLong();

  SharedTask(Runnable task) {
    this.task = task;
  }

  /** Returns after a run that began during this call, or throws the failure of its own run. */
  void run() {
    long tooEarly = lastBegun.get();
    boolean isLocked = false;
    try {
      isLocked = running.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      // The next call to the cluster reports the interrupt.
      Thread.currentThread().interrupt();
    }
    try {
      if (lastCompleted.get() <= tooEarly) {
        long number = lastBegun.incrementAndGet();
        task.run();
        lastCompleted.accumulateAndGet(number, Math::max);
      }
    } finally {
      if (isLocked) {
        running.unlock();
      }
    }
  }
}
