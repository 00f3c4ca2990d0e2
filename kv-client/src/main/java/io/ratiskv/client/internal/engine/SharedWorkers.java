package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.net.NetworkThreads;
import io.ratiskv.internal.CriticalThreads;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The timer and callback threads that the clients of an application share. A failover wakes all
 * clients at once, and a thread for each would starve the network threads that move them.
 * Thread-safe.
 */
final class SharedWorkers implements Executor {
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final long IDLE_SECONDS = 10;
  private static final String CALLBACK_THREAD = "ratiskv-callback";

  /**
   * The threads of the open clients, by context class loader. A thread has that loader, and must
   * not keep it after its application is undeployed. Guarded by this class.
   */
  private static final Map<@Nullable ClassLoader, SharedWorkers> OPEN = new HashMap<>();

  private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
  private final Pauses pauses = new Pauses(System::nanoTime, System::currentTimeMillis);
  private final AtomicBoolean detectsPauses = new AtomicBoolean();
  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();

  /** Has fewer threads than cores, so under load a response rarely has to wake one. */
  private final ForkJoinPool workers =
      new ForkJoinPool(
          Math.max(1, CORES - 1),
          pool -> register(new ForkJoinWorkerThread(pool) {}, CALLBACK_THREAD),
          null,
          true);

  private final ThreadPoolExecutor unqueued =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> newThread(task, CALLBACK_THREAD),
          // Futures and listeners must still complete after the last client has closed.
          (task, closed) -> newThread(task, CALLBACK_THREAD).start());

  /** At most one per core, from least to most recently assigned. Guarded by this class. */
  private final List<ScheduledExecutorService> timers = new ArrayList<>();

  /** Guarded by this class. */
  private int clients;

  /** Creates threads that no other client can join. Their client must call {@link #leave} once. */
  SharedWorkers() {}

  /** Returns the threads for a new client, which must call {@link #leave} exactly once. */
  static synchronized SharedWorkers join() {
    ClassLoader application = Thread.currentThread().getContextClassLoader();
    SharedWorkers shared = OPEN.computeIfAbsent(application, key -> new SharedWorkers());
    shared.clients++;
    return shared;
  }

  /** Returns the timer for a new client. It has one thread, which its tasks must not block. */
  ScheduledExecutorService nextTimer() {
    synchronized (SharedWorkers.class) {
      ScheduledExecutorService timer = timers.size() < CORES ? newTimer() : timers.remove(0);
      timers.add(timer);
      return timer;
    }
  }

  private ScheduledExecutorService newTimer() {
    String name = "ratiskv-client-" + (timers.size() + 1);
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> newThread(CriticalThreads.marking(task), name),
            new ThreadPoolExecutor.DiscardPolicy());
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return timer;
  }

  /**
   * Returns the {@linkplain Pauses#totalNanos sum of the process's pauses}. The first call starts
   * one periodic task for all clients. The caller must have a {@linkplain #nextTimer timer}.
   */
  long pausedNanos() {
    if (!detectsPauses.get() && !detectsPauses.getAndSet(true)) {
      ScheduledExecutorService timer;
      synchronized (SharedWorkers.class) {
        timer = timers.get(0);
      }
      var _ =
          timer.scheduleWithFixedDelay(
              pauses::totalNanos,
              Pauses.INTERVAL_NANOS,
              Pauses.INTERVAL_NANOS,
              TimeUnit.NANOSECONDS);
    }
    return pauses.totalNanos();
  }

  private Thread newThread(Runnable task, String name) {
    return register(new Thread(null, task, name, 0, false), name);
  }

  private <T extends Thread> T register(T thread, String name) {
    threads.removeIf(each -> each.getState() == Thread.State.TERMINATED);
    thread.setName(name);
    thread.setDaemon(true);
    thread.setContextClassLoader(loader);
    threads.add(thread);
    return thread;
  }

  /**
   * Queues a task for a small pool, which callbacks may block; see {@link Completions#rescue}.
   * Throws {@code RejectedExecutionException} once the last client has left.
   */
  @Override
  public void execute(Runnable task) {
    workers.execute(task);
  }

  /** Starts a task on an idle or new thread, even after the last client has left. */
  void executeNow(Runnable task) {
    unqueued.execute(task);
  }

  /** Removes a client. The last one waits for the threads to exit, until {@code endNanos}. */
  void leave(long endNanos) {
    synchronized (SharedWorkers.class) {
      if (--clients > 0) {
        return;
      }
      OPEN.values().remove(this);
      timers.forEach(ScheduledExecutorService::shutdown);
    }
    workers.shutdown();
    unqueued.shutdown();
    NetworkThreads.awaitExit(
        threads.stream().filter(thread -> thread != Thread.currentThread()).toList(), endNanos);
  }
}
