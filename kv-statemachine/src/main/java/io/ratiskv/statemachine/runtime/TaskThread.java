package io.ratiskv.statemachine.runtime;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A thread for short, delayed and periodic tasks, which reports to the {@link TaskMonitor}. The
 * JDK's executor only stores a failure in a future, and cancels a periodic task that throws.
 *
 * <p>After a shutdown, new tasks are discarded.
 */
public final class TaskThread extends ScheduledThreadPoolExecutor {
  private static final Set<TaskThread> STARTED = ConcurrentHashMap.newKeySet();

  private record Run(Thread thread, long startNanos, AtomicBoolean isReported) {}

  private volatile @Nullable Run running;

  /** Creates an executor whose thread starts with its first task. */
  public TaskThread(String name) {
    super(1, DaemonThreads.named(name), new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Runs a task after each period, even if an earlier run has thrown. */
  public void every(Duration period, Runnable task) {
    var _ = scheduleWithFixedDelay(task, period.toNanos(), period.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long first, long delay, TimeUnit unit) {
    return super.scheduleWithFixedDelay(() -> runPeriodic(task), first, delay, unit);
  }

  private static void runPeriodic(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      TaskMonitor.failed(e);
    }
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    STARTED.add(this);
    running = new Run(thread, System.nanoTime(), new AtomicBoolean());
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable unused) {
    running = null;
    if (task instanceof Future<?> result && result.isDone() && !result.isCancelled()) {
      try {
        result.get();
      } catch (ExecutionException e) {
        TaskMonitor.failed(requireNonNull(e.getCause()));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  protected void terminated() {
    STARTED.remove(this);
  }

  /** Returns how long the current task has been running; zero if there is none. */
  public Duration busyTime() {
    Run run = running;
    return run == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - run.startNanos);
  }

  /** Reports the thread of each task in the process that exceeds a running time, once per task. */
  static void reportBlocked(Duration limit, Consumer<Thread> report) {
    for (TaskThread each : STARTED) {
      Run run = each.running;
      if (run != null
          && System.nanoTime() - run.startNanos >= limit.toNanos()
          && !run.isReported.getAndSet(true)) {
        report.accept(run.thread);
      }
    }
  }
}
