package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.net.NetworkThreads;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The daemon threads of one client: they run its background work and, unless the application
 * supplies an executor, its listeners and the callbacks that {@link SharedWorkers} cannot run.
 *
 * <p>A task never waits for another one, so a blocked callback cannot delay a lock or a lease. The
 * number of threads is bounded by the client's pending calls, open streams and leases, each of
 * which has at most one task at a time.
 */
public final class ClientThreads implements Executor {
  /** A task that must run on these threads even if the application supplied an executor. */
  @FunctionalInterface
  public interface Task extends Runnable {}

  private static final long IDLE_SECONDS = 10;

  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  private final ThreadPoolExecutor pool =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          this::newThread,
          // Futures and listeners must still complete after the client is closed.
          (task, closed) -> newThread(task).start());

  @Override
  public void execute(Runnable task) {
    pool.execute(task);
  }

  private Thread newThread(Runnable work) {
    threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
    Thread thread = new Thread(null, work, "ratiskv-callback", 0, false);
    thread.setDaemon(true);
    threads.add(thread);
    return thread;
  }

  /** Stops the idle threads, and waits for the others until {@code endNanos} at the latest. */
  void close(long endNanos) {
    pool.shutdown();
    NetworkThreads.awaitExit(
        threads.stream().filter(thread -> thread != Thread.currentThread()).toList(), endNanos);
  }
}
