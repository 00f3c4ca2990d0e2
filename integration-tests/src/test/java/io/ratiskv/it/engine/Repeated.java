package io.ratiskv.it.engine;

import io.ratiskv.client.KvException;
import io.ratiskv.it.Eventually;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;

/** Repeats a step on its own thread until it is closed or the step fails. */
final class Repeated implements AutoCloseable {
  interface Step {
    void run() throws IOException;
  }

  private final AtomicLong completed = new AtomicLong();
  private final FutureTask<Void> task;
  private volatile boolean isClosed;

  private Repeated(Step step, boolean allowsFailedCalls) {
    task =
        new FutureTask<>(() -> {
          while (!isClosed) {
            try {
              step.run();
              completed.incrementAndGet();
            } catch (KvException e) {
              if (!allowsFailedCalls) {
                throw e;
              }
            }
          }
          return null;
        });
    new Thread(task, "repeated").start();
  }

  static Repeated withoutFailures(Step step) {
    return new Repeated(step, false);
  }

  /** Repeats a step whose calls may fail, but must not return a wrong result. */
  static Repeated despiteFailedCalls(Step step) {
    return new Repeated(step, true);
  }

  /** Waits until the step has completed this many more times, or has failed. */
  void awaitMore(int steps) {
    long goal = completed.get() + steps;
    Eventually.until(steps + " more steps", () -> completed.get() >= goal || task.isDone());
  }

  /** Waits for the step in progress, and reports a failure of any step. */
  @Override
  public void close() {
    isClosed = true;
    try {
      task.get();
    } catch (ExecutionException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
