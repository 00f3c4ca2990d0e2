package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.net.NetworkThreads;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import org.jspecify.annotations.Nullable;

/**
 * The callback pool that all clients of the JVM share. It has fewer threads than cores, so under
 * load a response rarely has to wake one. Callbacks may block it; see {@link Completions#rescue}.
 * Thread-safe.
 */
final class SharedWorkers implements Executor {
  /** The pool of the open clients; null if there is none. Guarded by this class. */
  private static @Nullable SharedWorkers current;

  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  private final ForkJoinPool workers =
      new ForkJoinPool(
          Math.max(1, Runtime.getRuntime().availableProcessors() - 1), this::newThread, null, true);

  /** Guarded by this class. */
  private int clients;

  private SharedWorkers() {}

  /** Returns the pool for a new client, which must call {@link #leave} exactly once. */
  static synchronized SharedWorkers join() {
    current = current == null ? new SharedWorkers() : current;
    current.clients++;
    return current;
  }

  private ForkJoinWorkerThread newThread(ForkJoinPool owner) {
    threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
    ForkJoinWorkerThread thread = new ForkJoinWorkerThread(owner) {};
    thread.setName("ratiskv-callback");
    threads.add(thread);
    return thread;
  }

  /** Queues a task, or throws {@code RejectedExecutionException} once the last client has left. */
  @Override
  public void execute(Runnable task) {
    workers.execute(task);
  }

  /** Removes a client. The last one waits for the threads to exit, until {@code endNanos}. */
  void leave(long endNanos) {
    synchronized (SharedWorkers.class) {
      if (--clients > 0) {
        return;
      }
      current = null;
    }
    workers.shutdown();
    NetworkThreads.awaitExit(
        threads.stream().filter(thread -> thread != Thread.currentThread()).toList(), endNanos);
  }
}
