package io.ratiskv.client.internal.engine;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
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
  public void execute(Runnable task) {
    synchronized (this) {
      queue.add(task);
    }
    startWorkerIf(() -> current == null);
  }

  /** Records that the running task is long, but not blocked. */
  synchronized void progressed(long now) {
    progressNanos = now;
  }

  /** Lets the waiting tasks pass one that has blocked for too long. */
  void rescue(long now) {
    startWorkerIf(() -> now - progressNanos > MAX_BLOCKED_NANOS);
  }

  /** Starts the waiting tasks, if there are any, without waiting for the running one. */
  void continueOnAnotherThread() {
    startWorkerIf(() -> true);
  }

  /** Gives the waiting tasks to a new worker. The condition is evaluated under the lock. */
  private void startWorkerIf(BooleanSupplier condition) {
    Worker worker;
    synchronized (this) {
      if (queue.isEmpty() || !condition.getAsBoolean()) {
        return;
      }
      worker = new Worker();
      current = worker;
      progressNanos = System.nanoTime();
    }
    threads.execute(worker);
  }

  /** Returns whether another thread is working on the tasks, and has not blocked for too long. */
  synchronized boolean isAdvancingElsewhere(long now) {
    return current != null
        && !Thread.currentThread().equals(current.thread)
        && now - progressNanos <= MAX_BLOCKED_NANOS;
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

  private void replace(Worker ended) {
    synchronized (this) {
      current = ended == current ? null : current;
    }
    startWorkerIf(() -> current == null);
  }

  /** If a task throws, the worker ends, and another one continues. */
  private final class Worker implements Runnable {
    private volatile @Nullable Thread thread;

    @Override
    public void run() {
      thread = Thread.currentThread();
      try {
        for (Runnable task = next(this); task != null; task = next(this)) {
          task.run();
        }
      } finally {
        replace(this);
      }
    }
  }
}
