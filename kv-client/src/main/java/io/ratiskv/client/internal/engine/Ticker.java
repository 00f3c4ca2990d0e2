package io.ratiskv.client.internal.engine;

import io.ratiskv.internal.ClientLog;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/** The client's timer. It handles deadlines, backoffs, unresponsive servers and leases. */
final class Ticker {
  private static final ClientLog LOG = ClientLog.of(Ticker.class);
  private static final long FOREVER_NANOS = Long.MAX_VALUE / 2;
  private static final long AFTER_FAILURE_NANOS = 100_000_000;

  /** How long {@link #stop} waits for a task. This is ample, because a tick never blocks. */
  private static final long END_NANOS = 1_000_000_000;

  private final Runnable tick;
  private final ScheduledExecutorService timer;

  /** Held while one of this client's tasks runs. */
  private final ReentrantLock running = new ReentrantLock();

  private volatile boolean isStopped;

  /** The next tick. Written under the engine's lock. */
  private volatile Future<?> next = CompletableFuture.completedFuture(null);

  /** When the next tick is due. Written under the engine's lock, and when a tick begins. */
  private volatile long nextNanos = System.nanoTime() + FOREVER_NANOS;

  Ticker(Runnable tick, ScheduledExecutorService timer) {
    this.tick = tick;
    this.timer = timer;
  }

  /** Schedules the next tick for {@code nanos} at the latest. Called under the engine's lock. */
  void scheduleBy(long nanos) {
    if (nextNanos - nanos > 0) {
      nextNanos = nanos;
      next.cancel(false);
      next = runAt(nanos, this::tick);
    }
  }

  private void tick() {
    // Each tick schedules its successor.
    nextNanos = System.nanoTime() + FOREVER_NANOS;
    try {
      tick.run();
    } catch (RuntimeException | Error e) {
      LOG.error("The client's periodic timer task failed", e);
      var _ = runAt(System.nanoTime() + AFTER_FAILURE_NANOS, this::tick);
    }
  }

  /** Runs a short task at the given {@code nanoTime}, unless the client is closed by then. */
  Future<?> runAt(long nanos, Runnable task) {
    return isStopped
        ? CompletableFuture.completedFuture(null)
        : timer.schedule(() -> run(task), nanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  private void run(Runnable task) {
    running.lock();
    try {
      if (!isStopped) {
        task.run();
      }
    } finally {
      running.unlock();
    }
  }

  /** Prevents further tasks, and waits for a running one, unless that is the caller. */
  void stop() {
    isStopped = true;
    // A shared timer would retain the closed client.
    next.cancel(false);
    try {
      if (running.tryLock(END_NANOS, TimeUnit.NANOSECONDS)) {
        running.unlock();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
