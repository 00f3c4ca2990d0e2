package io.ratiskv.client.internal.engine;

import java.util.concurrent.ThreadFactory;
import java.util.function.LongConsumer;

/**
 * Lets the virtual threads that one response wakes share their next batch. They run one after
 * another on a few carriers, so the first calls would otherwise leave before the others are made.
 *
 * <p>After such a group, the engine starts one more virtual thread, which the scheduler usually
 * runs last. The group's calls are held until then. A timer ends the hold if the carriers are busy.
 * Guarded by the engine's lock.
 */
final class WokenThreads {
  private static final ThreadFactory LAST_THREADS =
      Thread.ofVirtual().name("kv-client-batch").inheritInheritableThreadLocals(false).factory();

  private final long holdNanos;
  private final LongConsumer setTimer;

  /** The number of the last group that was woken, and of the last one that has run. */
  private long woken;

  private long finished;

  /** When the present hold ends at the latest. */
  private long endNanos;

  private boolean isTimerSet;

  /**
   * Creates the state of one client.
   *
   * @param holdNanos the longest time for which a call is held
   * @param setTimer arranges a step at a {@code nanoTime}, which calls {@link #timerExpired} and
   *     sends the due calls unless they are still held
   */
  WokenThreads(long holdNanos, LongConsumer setTimer) {
    this.holdNanos = holdNanos;
    this.setTimer = setTimer;
  }

  /** Runs a task behind the virtual threads that this thread has woken. Needs no lock. */
  static void runLast(Runnable task) {
    LAST_THREADS.newThread(task).start();
  }

  /** Records that a group is about to be woken, and returns its number, which is positive. */
  long wake(long now) {
    if (!isGroupRunning()) {
      endNanos = now + holdNanos;
    }
    return ++woken;
  }

  /** Records that a group has run. The caller sends the due calls, so a new hold can begin. */
  void finish(long group, long now) {
    finished = Math.max(finished, group);
    endNanos = now + holdNanos;
  }

  /** Returns whether a group has yet to run, so that calls may have been held. */
  boolean isGroupRunning() {
    return finished < woken;
  }

  /** Returns whether to hold the due calls. If so, a later step is certain to send them. */
  boolean hold(long now) {
    if (!isGroupRunning() || endNanos - now <= 0) {
      return false;
    }
    if (!isTimerSet) {
      setTimer.accept(endNanos);
      isTimerSet = true;
    }
    return true;
  }

  void timerExpired() {
    isTimerSet = false;
  }
}
