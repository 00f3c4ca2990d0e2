package io.ratiskv.client.internal.engine;

import io.ratiskv.internal.CriticalThreads;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The engine's lock, for which a network or timer thread does not rely on the queue. A release
 * wakes only the first waiter. If that is a virtual thread without a free carrier, the others would
 * stay parked while the lock is free, and so would the client's deadlines and lease renewals.
 */
final class EngineLock extends ReentrantLock {
  private static final long serialVersionUID = 1;
  private static final long RETRY_MILLIS = 2;

  @Override
  public void lock() {
    if (tryLock()) {
      return;
    }
    if (CriticalThreads.isCurrent()) {
      lockOutOfTurn();
    } else {
      super.lock();
    }
  }

  private void lockOutOfTurn() {
    boolean interrupted = false;
    for (boolean isLocked = false; !isLocked; ) {
      try {
        // Each attempt takes a free lock, even if other threads are queued.
        isLocked = tryLock(RETRY_MILLIS, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
