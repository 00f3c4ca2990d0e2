package io.ratiskv.client.internal.engine;

import io.ratiskv.internal.ApplicationCode;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.internal.CriticalThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Chooses the thread for the application's callbacks. They run inside the application's executor,
 * which may wrap them in a lock or a context, but never on a network or timer thread. Thread-safe.
 */
final class CallbackExecutor {
  private static final ClientLog LOG = ClientLog.of(CallbackExecutor.class);

  private final Executor executor;
  private final ClientThreads threads;

  /** Whether the executor has started a task on a network or timer thread. */
  private volatile boolean usesCaller;

  /** Whether it has started a task on another thread than the one that submitted it. */
  private volatile boolean hasThreads;

  /** Whether a failure of the executor was logged. It may fail for every task. */
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** The diverted tasks that were submitted to the executor, and have yet to start. */
  private final AtomicInteger entering = new AtomicInteger();

  /** Set in the threads that are running a diverted task. */
  private final ThreadLocal<Boolean> inside = new ThreadLocal<>();

  CallbackExecutor(Executor executor, ClientThreads threads) {
    this.executor = executor;
    this.threads = threads;
  }

  /**
   * Runs a task in the executor. It runs on the client's threads instead if it needs them, or if
   * the executor throws without starting it.
   *
   * @param detour supplies the thread that submits the task instead of a network or timer thread
   */
  void execute(Runnable task, Executor detour) {
    if (executor instanceof ClientThreads || task instanceof ClientThreads.Task) {
      threads.execute(task);
    } else if (usesCaller && !hasThreads && CriticalThreads.isCurrent()) {
      // This thread must not even enter the executor, whose lock a slow callback may hold.
      divert(task, detour);
    } else {
      new Submission(task, detour).submit(/* isDiverted= */ false);
    }
  }

  /** Returns whether the current thread runs a diverted task, and may hold the executor's lock. */
  boolean isInside() {
    return usesCaller && inside.get() != null;
  }

  /** Returns whether a diverted task is waiting for the executor to start it. */
  boolean hasWaitingTask() {
    return entering.get() > 0;
  }

  private void divert(Runnable task, Executor detour) {
    detour.execute(() -> {
      entering.incrementAndGet();
      new Submission(() -> enter(task), detour).submit(/* isDiverted= */ true);
    });
  }

  private void enter(Runnable task) {
    entering.decrementAndGet();
    inside.set(true);
    try {
      task.run();
    } finally {
      inside.remove();
    }
  }

  private final class Submission implements Runnable {
    private final Thread submitter = Thread.currentThread();
    private final Runnable task;
    private final Executor detour;

    /** Keeps the task from running twice, because an executor can accept it and then throw. */
    private final AtomicBoolean isTaken = new AtomicBoolean();

    Submission(Runnable task, Executor detour) {
      this.task = task;
      this.detour = detour;
    }

    void submit(boolean isDiverted) {
      try {
        executor.execute(this);
      } catch (Throwable e) {
        if (!isTaken.getAndSet(true)) {
          // Usually the executor was shut down or is full; the futures must complete anyway.
          threads.execute(task);
          if (!(e instanceof RejectedExecutionException) && !hasWarned.getAndSet(true)) {
            LOG.warn("The callback executor failed; the client runs such tasks on its threads", e);
          }
        } else if (isDiverted) {
          throw e;
        } else {
          LOG.warn("A callback or the callback executor threw an exception", e);
        }
        ApplicationCode.restoreInterrupt(e);
      }
    }

    @Override
    public void run() {
      if (isTaken.getAndSet(true)) {
        return;
      }
      if (CriticalThreads.isCurrent()) {
        usesCaller = true;
        divert(task, detour);
        return;
      }
      if (!hasThreads && !Thread.currentThread().equals(submitter)) {
        hasThreads = true;
      }
      task.run();
    }
  }
}
