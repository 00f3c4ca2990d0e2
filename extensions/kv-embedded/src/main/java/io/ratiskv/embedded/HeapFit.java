package io.ratiskv.embedded;

import java.io.IOException;
import java.lang.ref.SoftReference;
import java.time.Duration;

/**
 * Decides whether a member's data no longer fits into the heap. Each restart of such a member would
 * fill the heap again, and harm the application.
 *
 * <p>After an {@link OutOfMemoryError}, a member restarts only once the heap has room for the data
 * that it held. It waits three delays for that, and longer while the application keeps filling the
 * heap, and requests a garbage collection after each delay without room. If the error struck while
 * it loaded data of unknown size, it cannot tell whether the application was the cause, and does
 * not restart.
 *
 * <p>That size is an estimate. So a start also counts against the member if it ends in a full heap
 * before the member is ready, although the heap had room throughout the delay before it. An
 * application that fills the heap by itself does so during the delay too. Two such starts in a row
 * are final. Confined to the member's thread.
 */
final class HeapFit {
  /** A single start may coincide with a large request of the application. */
  private static final int MAX_FAILED_STARTS = 2;

  /** Stands for data that this member has never held. No heap has room for it. */
  static final long UNKNOWN_BYTES = Long.MAX_VALUE / 4;

  /** A large request of the application may keep the heap for a while. */
  private static final int MAX_DELAYS_WITHOUT_ROOM = 3;

  /** The heap that a server needs beside its data. */
  private static final long SERVER_BYTES = 8 << 20;

  /** The heap usage of the data when the last server stopped. */
  long dataBytes = UNKNOWN_BYTES;

  /** Whether the next start waits for room for the data. */
  private boolean needsRoom;

  /** Cleared once the heap has filled up since the last delay began. */
  SoftReference<Object> room = new SoftReference<>(new Object());

  private int failedStarts;

  /** Whether a full heap would now count against the member. */
  private boolean isOnTrial;

  /**
   * Sleeps before a restart, and notes whether the heap fills up without the member.
   *
   * @return false if the application has left no room for the data
   */
  boolean awaitRestart(Duration delay) throws InterruptedException {
    for (int withoutRoom = 0; withoutRoom < MAX_DELAYS_WITHOUT_ROOM; ) {
      room = newProbe();
      Thread.sleep(delay.toMillis());
      // The JVM clears all soft references before it throws an OutOfMemoryError.
      isOnTrial = room.get() != null;
      if (!hasRoom()) {
        // The stopped server's data counts as used until it is collected.
        System.gc();
      }
      if (hasRoom()) {
        return true;
      }
      withoutRoom = isOnTrial ? withoutRoom + 1 : 0;
    }
    return false;
  }

  private boolean hasRoom() {
    Runtime heap = Runtime.getRuntime();
    long free = heap.maxMemory() - heap.totalMemory() + heap.freeMemory();
    return !needsRoom || free >= neededBytes();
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
    var _ = room.get();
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
  boolean ended(Throwable cause) {
    failedStarts = isOnTrial && isFullHeap(cause) ? failedStarts + 1 : 0;
    needsRoom = cause instanceof OutOfMemoryError;
    return failedStarts < MAX_FAILED_STARTS && (!needsRoom || mayFit());
  }

  /** Returns whether an otherwise empty heap would have room for the data. */
  boolean mayFit() {
    return neededBytes() < Runtime.getRuntime().maxMemory();
  }

  private long neededBytes() {
    // The factor leaves space for the garbage collector.
    return SERVER_BYTES + 2 * dataBytes;
  }
}
