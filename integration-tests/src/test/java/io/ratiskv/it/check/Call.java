package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import io.ratiskv.it.check.Operation.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A call that a {@link History} is recording. It starts when it is created, and completes once:
 * through {@link #ok}, {@link #info} or {@link #fail}, or when the call made by {@link #sync} or
 * {@link #async} completes. Any thread may complete it.
 */
public final class Call {
  private final History history;

  /** The recorded operation. Its outcome is unknown, without a return time, until completion. */
  private final AtomicReference<Operation> operation;

  private final Operation opened;

  Call(History history, int number, int client, Kind kind, String key, String input) {
    this.history = history;
    this.opened =
        new Operation(
            number,
            client,
            kind,
            key,
            input,
            history.nowNanos(),
            Operation.NEVER,
            Status.INFO,
            Output.NONE);
    this.operation = new AtomicReference<>(opened);
  }

  Operation operation() {
    return operation.get();
  }

  /**
   * Makes a blocking call, records its outcome, and returns its result or rethrows.
   *
   * @param send makes the call
   * @param output converts the result to the recorded output
   */
  public <R> R sync(Supplier<R> send, Function<? super R, Output> output) {
    R answer;
    try {
      answer = send.get();
    } catch (RuntimeException | Error e) {
      failed(e);
      throw e;
    }
    long now = history.nowNanos();
    end(Status.OK, now, output.apply(answer));
    return answer;
  }

  /**
   * Makes an asynchronous call. The returned future completes in the same way as the call's, after
   * the outcome is recorded.
   *
   * @param send makes the call
   * @param output converts the result to the recorded output
   */
  public <R> CompletableFuture<R> async(
      Supplier<CompletableFuture<R>> send, Function<? super R, Output> output) {
    CompletableFuture<R> answer;
    try {
      answer = send.get();
    } catch (RuntimeException | Error e) {
      failed(e);
      throw e;
    }
    return answer.whenComplete((result, failure) -> {
      long now = history.nowNanos();
      if (failure == null) {
        end(Status.OK, now, output.apply(result));
      } else {
        failed(failure);
      }
    });
  }

  /** Records that the call succeeded. */
  public void ok(Output output) {
    end(Status.OK, history.nowNanos(), output);
  }

  /** Records that the call's outcome is unknown. */
  public void info() {
    end(Status.INFO, history.nowNanos(), Output.NONE);
  }

  /** Records that the call did not take effect and never will. */
  public void fail() {
    end(Status.FAIL, history.nowNanos(), Output.NONE);
  }

  private void failed(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (history.provesNeverApplied(cause)) {
      fail();
    } else {
      info();
    }
  }

  private void end(Status status, long now, Output output) {
    Operation ended =
        new Operation(
            opened.number(),
            opened.client(),
            opened.kind(),
            opened.key(),
            opened.input(),
            opened.callNanos(),
            now,
            status,
            output);
    if (!operation.compareAndSet(opened, ended)) {
      throw new IllegalStateException("ended before: " + operation.get());
    }
  }
}
