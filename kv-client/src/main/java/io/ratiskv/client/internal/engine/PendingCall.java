package io.ratiskv.client.internal.engine;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.Failure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * A call submitted by the application. It is settled (given its result or failure) once, under the
 * engine's lock; its future is then completed outside the lock.
 *
 * @param <A> the type of the response
 */
public abstract sealed class PendingCall<A> permits PendingRead, PendingResolve, PendingWrite {
  private static final CompletableFuture<?> NO_CALLER = CompletableFuture.completedFuture(null);

  @SuppressWarnings("rawtypes")
  private static final AtomicIntegerFieldUpdater<PendingCall> ENDED =
      AtomicIntegerFieldUpdater.newUpdater(PendingCall.class, "ended");

  /** 1 once a thread has begun to complete the future. */
  @SuppressWarnings("unused")
  private volatile int ended;

  private final long createdNanos = System.nanoTime();
  private final long timeoutNanos;
  private final boolean direct;
  private final boolean isFromVirtualThread = Thread.currentThread().isVirtual();

  /** The caller's future. Written before the call is submitted, as is the next field. */
  private CompletableFuture<?> future = NO_CALLER;

  private Runnable end = () -> {};

  /**
   * The call's position in the client's call order. Guarded by the engine's lock, as are all fields
   * below.
   */
  private long ticket;

  private boolean settled;

  /** Whether the call is a release for which a recipe has waited. */
  boolean isRelease;

  /** Written when the call is settled and read when its future is completed, as is the failure. */
  private @Nullable A response;

  private @Nullable Failure failure;

  /**
   * Creates a call whose timeout starts now.
   *
   * @param direct whether completing the call runs no application code, so that any thread may do
   *     it. A thread must then wait for a write, or else call {@link Engine#orderReads}
   */
  PendingCall(long timeoutNanos, boolean direct) {
    this.timeoutNanos = timeoutNanos;
    this.direct = direct;
  }

  /**
   * Sets how the caller is notified. Must be called before the call is submitted.
   *
   * @param awaited the caller's future. The caller may complete it early and stop waiting
   * @param action run once, on any thread; must complete {@code awaited}
   */
  public final void onCompletion(CompletableFuture<?> awaited, Runnable action) {
    future = awaited;
    end = action;
  }

  /** Returns the call's size, for the limits on pending bytes and on request size. */
  abstract int bytes();

  /** Returns how many operations the call counts as in a request. */
  int weight() {
    return 1;
  }

  /** Returns whether the call only renews or releases a lease. A closing client accepts it. */
  boolean isForLease() {
    return false;
  }

  /** Returns whether the call is a stale get, which needs no leader. */
  boolean isStale() {
    return false;
  }

  /** Returns the write's ID on the servers; null for a read, or a write that was not sent yet. */
  public @Nullable WriteId id() {
    return null;
  }

  /**
   * Records that the caller will not get the response. Returns whether the write may have taken
   * effect, or still may.
   */
  boolean giveUp() {
    return false;
  }

  final boolean isDirect() {
    return direct;
  }

  /** Returns whether a virtual thread waits for the leader's response to this call. */
  final boolean blocksVirtualThread() {
    return direct && isFromVirtualThread && !isStale();
  }

  final long ticket() {
    return ticket;
  }

  final void setTicket(long place) {
    ticket = place;
  }

  public final long createdNanos() {
    return createdNanos;
  }

  final long timeoutNanos() {
    return timeoutNanos;
  }

  final void settle(@Nullable A with, @Nullable Failure why) {
    settled = true;
    response = with;
    failure = why;
  }

  final boolean isSettled() {
    return settled;
  }

  /** Returns whether the caller cancelled the call, and so completes the future itself. */
  public final boolean isCancelled() {
    return failure != null && failure.kind() == Failure.Kind.CANCELLED;
  }

  /** Returns whether the caller's future is complete. Thread-safe. */
  final boolean isDone() {
    return future.isDone();
  }

  /** Returns the failure, or null if the call has not failed. */
  public final @Nullable Failure failure() {
    return failure;
  }

  /** Returns the response. The call must have been settled without a failure. */
  public final A response() {
    return requireNonNull(response);
  }

  /**
   * Completes the caller's future. The call must be settled. Only the first invocation has an
   * effect.
   */
  final void end() {
    if (ENDED.compareAndSet(this, 0, 1)) {
      end.run();
    }
  }
}
