package io.ratiskv.it.chaos;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Sleeps to pace a run, or to wait for a fault's effect. */
final class Pause {
  private Pause() {}

  /** Waits for the condition; returns false on timeout. */
  static boolean until(Duration timeout, BooleanSupplier condition) {
    long end = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      millis(20);
    }
    return true;
  }

  static void millis(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
