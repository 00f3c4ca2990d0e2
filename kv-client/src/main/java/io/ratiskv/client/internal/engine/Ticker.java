package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.net.NetworkThreads;
import io.ratiskv.internal.ClientLog;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The client's timer thread. It handles deadlines, backoffs, unresponsive servers and leases. */
final class Ticker {
  private static final ClientLog LOG = ClientLog.of(Ticker.class);
  private static final long FOREVER_NANOS = Long.MAX_VALUE / 2;
  private static final long AFTER_FAILURE_NANOS = 100_000_000;

  /** How long {@link #stop} waits for the thread. This is ample, because a tick never blocks. */
  private static final long END_NANOS = 1_000_000_000;

  private static final AtomicInteger COUNT = new AtomicInteger();

  private final Runnable tick;
  private final ScheduledThreadPoolExecutor tasks =
      new ScheduledThreadPoolExecutor(1, this::newThread, new ThreadPoolExecutor.DiscardPolicy());

  private volatile @Nullable Thread thread;

  /** The next tick. Guarded by the engine's lock. */
  private Future<?> next = CompletableFuture.completedFuture(null);

  /** When the next tick is due. Written under the engine's lock, and when a tick begins. */
  private volatile long nextNanos = System.nanoTime() + FOREVER_NANOS;

  Ticker(Runnable tick) {
    this.tick = tick;
    tasks.setRemoveOnCancelPolicy(true);
    tasks.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  private Thread newThread(Runnable work) {
    Thread created = new Thread(work, "ratiskv-client-" + COUNT.incrementAndGet());
    created.setDaemon(true);
    thread = created;
    return created;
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
      var unused = runAt(System.nanoTime() + AFTER_FAILURE_NANOS, this::tick);
    }
  }

  /** Runs a short task at the given {@code nanoTime}, unless the client is closed by then. */
  Future<?> runAt(long nanos, Runnable task) {
    return tasks.schedule(task, nanos - System.nanoTime(), TimeUnit.NANOSECONDS);
  }

  /** Stops the thread and waits for it to exit, unless called from that thread. */
  void stop() {
    tasks.shutdown();
    Thread last = thread;
    if (last != null && last != Thread.currentThread()) {
      NetworkThreads.awaitExit(List.of(last), System.nanoTime() + END_NANOS);
    }
  }
}
