package io.ratiskv.recipes;

import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.internal.ClientLog;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Repeats a step on a dedicated thread until this task or the client is closed. It survives outages
 * and anything that the step throws.
 */
final class BackgroundTask {
  @FunctionalInterface
  interface Step {
    void run() throws InterruptedException;
  }

  private static final ClientLog LOG = ClientLog.of(BackgroundTask.class);
  private static final long RETRY_SECONDS = 1;
  private static final long LOG_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String name;
  private final Step step;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Thread thread;

  /** When an outage was last logged. Used only by the thread. */
  private long loggedNanos = System.nanoTime() - LOG_NANOS;

  /**
   * Creates a task that has not started yet.
   *
   * @param name identifies the task in the thread name and in log messages
   */
  BackgroundTask(String name, Step step) {
    this.name = name;
    this.step = step;
    this.thread = Thread.ofPlatform().daemon().name("kv " + name).unstarted(this::repeatStep);
  }

  void start() {
    thread.start();
  }

  /** Returns a future that completes when {@link #close} is called. */
  CompletableFuture<Void> closed() {
    return closed;
  }

  /**
   * Waits in a step until one of the futures completes, normally or not, or this task is closed.
   */
  void awaitAny(CompletableFuture<?>... reasons) {
    anyOrClosed(reasons).exceptionally(failure -> closed).join();
  }

  /** Waits like {@link #awaitAny}, but at most for the retry delay. */
  void pause(CompletableFuture<?>... reasons) {
    CompletableFuture<Object> any = anyOrClosed(reasons);
    try {
      any.get(RETRY_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException | InterruptedException e) {
      any.cancel(false);
    }
  }

  private CompletableFuture<Object> anyOrClosed(CompletableFuture<?>... reasons) {
    CompletableFuture<?>[] all = Arrays.copyOf(reasons, reasons.length + 1);
    all[reasons.length] = closed;
    return CompletableFuture.anyOf(all);
  }

  /**
   * Stops the task, and waits uninterruptibly for the current step unless called from that step.
   *
   * @param mayInterrupt whether the step runs no application code and so may be interrupted;
   *     evaluated when no further step can start
   */
  void close(BooleanSupplier mayInterrupt) {
    closed.complete(null);
    if (Thread.currentThread() == thread) {
      return;
    }
    if (mayInterrupt.getAsBoolean()) {
      thread.interrupt();
    }
    Recipes.join(thread, Deadline.never());
  }

  private void repeatStep() {
    while (!closed.isDone()) {
      try {
        step.run();
      } catch (ClientClosedException e) {
        return;
      } catch (InterruptedException | KvInterruptedException e) {
        // The interrupt came from close(), or a listener left it set.
        var _ = Thread.interrupted();
      } catch (Throwable e) {
        log(e);
        pause();
      }
    }
  }

  /** Logs a failed step. Cluster errors are rate-limited, since an outage fails every step. */
  private void log(Throwable failure) {
    long now = System.nanoTime();
    if (!(failure instanceof KvException)) {
      LOG.warn("The {} failed; retrying in {} s", name, RETRY_SECONDS, failure);
    } else if (now - loggedNanos >= LOG_NANOS) {
      loggedNanos = now;
      LOG.warn("The {} is retrying after {}", name, failure.toString());
    } else {
      LOG.debug("The {} is retrying", name, failure);
    }
  }
}
