package io.ratiskv.embedded;

import java.io.IOException;
import java.lang.ref.SoftReference;
import java.time.Duration;

/**
 * Decides whether a member's data no longer fits into the heap. Each restart of such a member would
 * fill the heap again, and harm the application.
 *
 * <p>A start counts against the member if it ends in a full heap before the member is ready,
 * although the heap had room throughout the delay before it. An application that fills the heap by
 * itself does so during the delay too. Confined to the member's thread.
 */
final class HeapFit {
  /** A single start may coincide with a large request of the application. */
  private static final int MAX_FAILED_STARTS = 2;

  /** Cleared once the heap has filled up since the last delay began. */
  SoftReference<Object> room = new SoftReference<>(new Object());

  private int failedStarts;

  /** Whether a full heap would now count against the member. */
  private boolean isOnTrial;

  /** Sleeps before a restart, and notes whether the heap fills up without the member. */
  void awaitRestart(Duration delay) throws InterruptedException {
    room = newProbe();
    Thread.sleep(delay.toMillis());
    // The JVM clears all soft references before it throws an OutOfMemoryError.
    isOnTrial = room.get() != null;
  }

  private static SoftReference<Object> newProbe() throws InterruptedException {
    while (true) {
      try {
        return new SoftReference<>(new Object());
      } catch (OutOfMemoryError e) {
        Thread.sleep(Supervisor.MEMORY_POLL_MILLIS);
      }
    }
  }

  /** Call it every second while a server runs, or the JVM may clear the probe as unused. */
  boolean isOnTrial() {
    var unused = room.get();
    return isOnTrial;
  }

  /**
   * Returns whether a full heap has caused a failure. Ratis closes itself without naming the error.
   * An I/O failure may end a long start, during which the probe was not used.
   */
  boolean isFullHeap(Throwable cause) {
    return FirstFailure.isOutOfMemory(cause)
        || (!(cause instanceof IOException) && room.get() == null);
  }

  /** Records that the member has loaded its data. */
  void becameReady() {
    isOnTrial = false;
  }

  /** Records the end of a run, and returns whether the member may start again. */
  boolean ended(boolean wasHeapFull) {
    failedStarts = isOnTrial && wasHeapFull ? failedStarts + 1 : 0;
    return failedStarts < MAX_FAILED_STARTS;
  }
}
