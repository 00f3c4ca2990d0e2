package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.net.NetworkThreads;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs one client's short tasks on a pool that all clients of the JVM share, with fewer threads
 * than cores. That saves a thread switch for most responses. If callbacks block all those threads,
 * the tasks move to a fallback until the pool runs again. Thread-safe.
 */
final class SharedWorkers implements Executor {
  /** The pool of the open clients; null if there is none. Guarded by this class. */
  private static @Nullable Pool current;

  private static final class Pool {
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final ForkJoinPool workers =
        new ForkJoinPool(
            Math.max(1, Runtime.getRuntime().availableProcessors() - 1),
            this::newThread,
            null,
            true);
    private int clients;

    private ForkJoinWorkerThread newThread(ForkJoinPool owner) {
      threads.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
      ForkJoinWorkerThread thread = new ForkJoinWorkerThread(owner) {};
      thread.setName("ratiskv-callback");
      threads.add(thread);
      return thread;
    }
  }

  private final Pool pool = join();
  private final Executor fallback;

  /** The pool has at least one call of {@link #runNext} pending for each of these. */
  private final Queue<Runnable> queued = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private volatile boolean isBlocked;

  /** The oldest task at the last {@link #rescue}. */
  private @Nullable Runnable oldest;

  /**
   * @param fallback must start each task without waiting for another one
   */
  SharedWorkers(Executor fallback) {
    this.fallback = fallback;
  }

  private static synchronized Pool join() {
    current = current == null ? new Pool() : current;
    current.clients++;
    return current;
  }

  /** Returns whether this was the pool's last client. */
  private static synchronized boolean leave(Pool pool) {
    pool.clients--;
    current = pool.clients == 0 ? null : pool;
    return pool.clients == 0;
  }

  @Override
  public void execute(Runnable task) {
    if (isBlocked || isClosed.get()) {
      fallback.execute(task);
      return;
    }
    queued.add(task);
    try {
      pool.workers.execute(this::runNext);
    } catch (RejectedExecutionException e) {
      // The last client has closed, so the check below succeeds.
    }
    if (isClosed.get()) {
      boolean unused = moveToFallback();
    }
  }

  private void runNext() {
    Runnable task = queued.poll();
    isBlocked = false;
    if (task != null) {
      task.run();
    }
  }

  /** Moves the tasks to the fallback if none has started since the last call. For one thread. */
  void rescue() {
    Runnable first = queued.peek();
    if (first != null && first.equals(oldest)) {
      isBlocked = true;
      if (!moveToFallback()) {
        isBlocked = false;
      }
    }
    oldest = queued.peek();
  }

  /** Returns whether any task was waiting. */
  private boolean moveToFallback() {
    boolean wasWaiting = false;
    for (Runnable task = queued.poll(); task != null; task = queued.poll()) {
      wasWaiting = true;
      fallback.execute(task);
    }
    return wasWaiting;
  }

  /**
   * Leaves the pool; later tasks use the fallback. The last client waits for the pool's threads,
   * until {@code endNanos} at most.
   */
  void close(long endNanos) {
    if (isClosed.getAndSet(true)) {
      return;
    }
    boolean unused = moveToFallback();
    if (leave(pool)) {
      pool.workers.shutdown();
      NetworkThreads.awaitEnd(
          pool.threads.stream().filter(thread -> thread != Thread.currentThread()).toList(),
          endNanos);
    }
  }
}
