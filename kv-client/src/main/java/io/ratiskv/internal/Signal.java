package io.ratiskv.internal;

import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Signals changes to threads that wait outside the monitor.
 *
 * <p>Guarded by the monitor of the state whose changes it signals.
 */
public final class Signal {
  private @Nullable CountDownLatch next;

  /** Returns a latch that opens at the next change. Await it after leaving the monitor. */
  public CountDownLatch next() {
    if (next == null) {
      next = new CountDownLatch(1);
    }
    return next;
  }

  public void wakeAll() {
    if (next != null) {
      next.countDown();
      next = null;
    }
  }
}
