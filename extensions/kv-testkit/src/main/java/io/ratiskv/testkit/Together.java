package io.ratiskv.testkit;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs tasks concurrently, each on its own daemon thread. */
final class Together {
  private Together() {}

  /**
   * Runs all tasks, and waits for them.
   *
   * @param depend whether the tasks wait for each other: if one fails, the others are interrupted
   * @throws IllegalStateException if a task failed, with the first failure as the cause; or if the
   *     timeout elapsed, in which case the tasks are interrupted
   */
  static void run(List<Runnable> tasks, boolean depend, Duration timeout, String message) {
    ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("kv-testkit"));
    CompletionService<@Nullable Void> ended = new ExecutorCompletionService<>(threads);
    tasks.forEach(task -> ended.submit(task, null));
    long deadline = System.nanoTime() + timeout.toNanos();
    Throwable failure = null;
    try {
      for (int i = 0; i < tasks.size(); i++) {
        Future<?> end = ended.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (end == null) {
          throw new IllegalStateException(message + " in " + timeout, failure);
        }
        try {
          end.get();
        } catch (ExecutionException e) {
          if (failure == null) {
            failure = e.getCause();
          }
          if (depend) {
            threads.shutdownNow();
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted: " + message, e);
    } finally {
      threads.shutdownNow();
    }
    if (failure != null) {
      throw new IllegalStateException(message, failure);
    }
  }
}
