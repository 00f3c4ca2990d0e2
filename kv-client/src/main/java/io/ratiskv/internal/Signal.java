package io.ratiskv.internal;

import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Replaces {@code wait} and {@code notifyAll}, so that threads wait outside the monitor. Before
 * Java 24, a virtual thread that waits inside one keeps its carrier thread.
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
