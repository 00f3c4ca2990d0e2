package io.ratiskv.client.internal.engine;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks one at a time and in order, on threads of another executor. A task that blocks may be
 * waiting for a later one, so {@link #rescue} lets the later ones pass it. The queue is bounded by
 * the client's pending calls and open streams. Thread-safe.
 */
final class SerialTasks implements Executor {
  /** How long a blocked task may hold up the later ones. */
  private static final long MAX_BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Executor threads;

  /** Guarded by this object, as are all fields below. */
  private final Queue<Runnable> queue = new ArrayDeque<>();

  /** The only worker that may take tasks; null if the queue is idle. */
  private @Nullable Worker current;

  private long progressNanos;

  /** Creates an empty queue. The executor must start each task at once, on another thread. */
  SerialTasks(Executor threads) {
    this.threads = threads;
  }

  @Override
  public synchronized void execute(Runnable task) {
    queue.add(task);
    if (current == null) {
      continueOnAnotherThread();
    }
  }

  /** Records that the running task is long, but not blocked. */
  synchronized void progressed(long now) {
    progressNanos = now;
  }

  /** Lets the waiting tasks pass one that has blocked for too long. */
  synchronized void rescue(long now) {
    if (now - progressNanos > MAX_BLOCKED_NANOS) {
      continueOnAnotherThread();
    }
  }

  /** Starts the waiting tasks, if there are any, without waiting for the running one. */
  synchronized void continueOnAnotherThread() {
    if (!queue.isEmpty()) {
      Worker worker = new Worker();
      threads.execute(worker);
      current = worker;
      progressNanos = System.nanoTime();
    }
  }

  private synchronized @Nullable Runnable next(Worker worker) {
    if (worker != current) {
      return null;
    }
    if (queue.isEmpty()) {
      current = null;
    }
    progressNanos = System.nanoTime();
    return queue.poll();
  }

  /** If a task throws, the worker ends, and {@link #rescue} replaces it. */
  private final class Worker implements Runnable {
    @Override
    public void run() {
      for (Runnable task = next(this); task != null; task = next(this)) {
        task.run();
      }
    }
  }
}
