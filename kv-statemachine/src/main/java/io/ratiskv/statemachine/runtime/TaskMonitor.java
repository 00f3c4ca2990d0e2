package io.ratiskv.statemachine.runtime;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ensures that no background task fails or blocks unnoticed. Each running server has one.
 *
 * <p>An {@link Error} halts all servers of the process, because they share threads and memory, and
 * the task may have left its state half changed. Any other exception is logged. Thread-safe.
 */
public final class TaskMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TaskMonitor.class);
  private static final Duration PERIOD = Duration.ofSeconds(5);

  /** Exceeds the timeouts of the calls that a task makes to other servers. */
  private static final Duration BLOCKED = Duration.ofSeconds(30);

  private static final int HALT_ATTEMPTS = 600;
  private static final long HALT_PAUSE_NANOS = 100_000_000;

  /** Loaded early, because a class that is first used in a full heap stays unusable. */
  private static final Fatal.Reason OUT_OF_MEMORY = Fatal.Reason.OUT_OF_MEMORY;

  private static final List<TaskMonitor> OPEN = new CopyOnWriteArrayList<>();

  private final Fatal fatal;
  private final TaskThread thread = new TaskThread("kv-task-monitor");

  private TaskMonitor(Fatal fatal) {
    this.fatal = fatal;
  }

  /** Reports errors to {@code fatal}, and logs blocked tasks, until the result is closed. */
  public static TaskMonitor start(Fatal fatal) {
    TaskMonitor monitor = new TaskMonitor(fatal);
    OPEN.add(monitor);
    monitor.thread.every(PERIOD, () -> TaskThread.reportBlocked(BLOCKED, TaskMonitor::warn));
    return monitor;
  }

  private static void warn(Thread blocked) {
    Exception where = new Exception("the thread's current stack");
    where.setStackTrace(blocked.getStackTrace());
    LOG.warn(
        "a task of {} has been blocked for over {} s",
        blocked.getName(),
        BLOCKED.toSeconds(),
        where);
  }

  /**
   * Runs a task like {@link CompletableFuture#supplyAsync}, which would only store an {@link Error}
   * in the future. Other exceptions are left to the caller.
   */
  public static <T extends @Nullable Object> CompletableFuture<T> supplyAsync(
      Supplier<T> task, Executor executor) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return task.get();
          } catch (Error e) {
            failed(e);
            throw e;
          }
        },
        executor);
  }

  /** Runs a task without a result like {@link #supplyAsync}. */
  public static CompletableFuture<Void> runAsync(Runnable task, Executor executor) {
    return TaskMonitor.<@Nullable Void>supplyAsync(
        () -> {
          task.run();
          return null;
        },
        executor);
  }

  /** Handles what a task on the current thread has thrown. */
  public static void failed(Throwable thrown) {
    Throwable cause =
        thrown instanceof CompletionException && thrown.getCause() instanceof Error error
            ? error
            : thrown;
    // A constant, because even a string may not fit in the heap.
    String message = "a background task failed";
    try {
      message = "a task of " + Thread.currentThread().getName() + " failed: " + cause;
      LOG.error(message, cause);
    } finally {
      if (cause instanceof Error) {
        haltAll(message, cause);
      }
    }
  }

  /** Retries while the heap is full, because an embedded server would keep running otherwise. */
  private static void haltAll(String message, Throwable cause) {
    for (int attempt = 0; attempt < HALT_ATTEMPTS; attempt++) {
      try {
        Fatal.Reason reason =
            cause instanceof OutOfMemoryError ? OUT_OF_MEMORY : Fatal.Reason.SERVICE_FAILED;
        for (TaskMonitor monitor : OPEN) {
          monitor.fatal.halt(reason, message, cause);
        }
        return;
      } catch (OutOfMemoryError e) {
        LockSupport.parkNanos(HALT_PAUSE_NANOS);
      }
    }
  }

  @Override
  public void close() {
    OPEN.remove(this);
    thread.shutdownNow();
  }
}
