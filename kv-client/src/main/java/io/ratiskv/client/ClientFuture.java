package io.ratiskv.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * A future whose {@code get} and {@code join} only wait. Every future that the client returns is
 * one.
 *
 * <p>On a worker of a {@link ForkJoinPool}, a plain {@code CompletableFuture} runs other tasks of
 * the pool while it waits, inside the waiting task's locks. It also throws if the pool cannot start
 * another worker, although the call continues.
 */
class ClientFuture<T> extends CompletableFuture<T> {
  @Override
  public T join() {
    boolean interrupted = false;
    while (needsOwnWait()) {
      try {
        var _ = waitWhileNeeded(Long.MAX_VALUE);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    var _ = waitWhileNeeded(Long.MAX_VALUE);
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    // The superclass runs no tasks once the future is complete or the time is over.
    return super.get(waitWhileNeeded(unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
  }

  /** Returns whether the current thread must not leave the wait to {@link CompletableFuture}. */
  boolean needsOwnWait() {
    return Thread.currentThread() instanceof ForkJoinWorkerThread && !isDone();
  }

  /** Runs one step of such a wait. It ends when the thread is unparked, or after this time. */
  void pause(long nanos) {
    ForkJoinPool.ManagedBlocker blocker =
        new ForkJoinPool.ManagedBlocker() {
          @Override
          public boolean block() {
            parkUnlessDone(nanos);
            return true;
          }

          @Override
          public boolean isReleasable() {
            return isDone();
          }
        };
    try {
      // The pool may start another worker meanwhile, so that its other tasks continue.
      ForkJoinPool.managedBlock(blocker);
    } catch (RejectedExecutionException | OutOfMemoryError | InterruptedException e) {
      // The pool is full, the system has no thread left, or the pool is stopping.
      parkUnlessDone(nanos);
    }
  }

  /** Checks again, because the pool may have consumed the wake-up while it started a worker. */
  private void parkUnlessDone(long nanos) {
    if (!isDone()) {
      LockSupport.parkNanos(this, nanos);
    }
  }

  /** Returns the nanoseconds that are left of the timeout. */
  private long waitWhileNeeded(long timeoutNanos) throws InterruptedException {
    if (timeoutNanos <= 0 || !needsOwnWait()) {
      return timeoutNanos;
    }
    Thread waiter = Thread.currentThread();
    CompletableFuture<Object> cancel = new CompletableFuture<>();
    // Unlike a plain dependent action, this one is removed when the wait ends early.
    var _ = anyOf(this, cancel).whenComplete((result, failure) -> LockSupport.unpark(waiter));
    long start = System.nanoTime();
    long left = timeoutNanos;
    try {
      while (left > 0 && needsOwnWait()) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        pause(left);
        left = timeoutNanos - (System.nanoTime() - start);
      }
    } finally {
      cancel.complete(waiter);
    }
    return left;
  }
}
