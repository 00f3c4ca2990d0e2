package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.engine.Engine;
import io.ratiskv.client.internal.engine.PendingCall;
import io.ratiskv.client.internal.engine.PendingWrite;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The future of a write, which knows the write's request id.
 *
 * <p>Completing it yourself, as {@code orTimeout} does, does not affect the write.
 */
public final class KvFuture<T> extends CompletableFuture<T> {
  private final Engine engine;

  /** Null if the call was refused at once. */
  private final @Nullable PendingCall<?> call;

  KvFuture(Engine engine, @Nullable PendingCall<?> call) {
    this.engine = engine;
    this.call = call;
  }

  /**
   * The id for {@link AsyncKvClient#resolve}; empty as long as the write wasn't sent. If it is
   * empty when the future is completed, or after a {@link #cancel}, the write never will be sent.
   *
   * <p>A client that was asked for an id leaves its session to the servers when it closes, until it
   * expires, so that the id can be resolved.
   */
  public Optional<RequestId> requestId() {
    return call instanceof PendingWrite write
        ? Optional.ofNullable(write.idToKeep()).map(RequestId::of)
        : Optional.empty();
  }

  /**
   * Cancels the call. A write that wasn't sent yet is never applied. One that was sent may take
   * effect, and can be resolved by its {@link #requestId}.
   *
   * @param mayInterruptIfRunning has no effect
   * @return false if the call was answered before
   */
  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    if (call != null && !isDone() && !engine.withdraw(call)) {
      // It is settled, and about to be completed.
      return false;
    }
    return super.cancel(mayInterruptIfRunning);
  }

  @Override
  public T join() {
    awaited();
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    awaited();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    awaited();
    return super.get(timeout, unit);
  }

  private void awaited() {
    if (!isDone()) {
      engine.awaited();
    }
  }

  /** Waits until the call ends, at its timeout at the latest. Preserves the interrupt status. */
  void awaitUninterruptibly() {
    try {
      join();
    } catch (CompletionException e) {
      throw KvException.atCaller(requireNonNull(e.getCause()));
    }
  }

  /** Waits as the synchronous client does. An interrupt ends the wait, and the call. */
  T await() {
    try {
      try {
        return get();
      } catch (InterruptedException e) {
        engine.abandon(
            requireNonNull(call), new Failure(Kind.INTERRUPTED, "the caller was interrupted", e));
        Thread.currentThread().interrupt();
        // It is settled now: by us, or by an answer that was quicker.
        return join();
      }
    } catch (ExecutionException | CompletionException e) {
      throw KvException.atCaller(requireNonNull(e.getCause()));
    }
  }
}
