package io.ratiskv.client;

import io.ratiskv.client.internal.engine.PendingWrite;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A lease that the client renews once it is open. */
final class KeptLease implements Lease {
  private enum State {
    UNOPENED,
    HELD,
    LOST,
    CLOSED
  }

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final long MIN_TTL_MILLIS = 1_000;

  /** It is renewed so often in its time to live. */
  private static final int RENEWALS = 3;

  /** After a failure, the next attempt follows after this part of its time to live. */
  private static final int RETRIES = 30;

  private final Calls calls;
  private final Duration ttl;
  private final long millis;
  private final LongSupplier clock;

  /** Not 0. */
  private final long id = RANDOM.nextLong() | 1;

  private final CompletableFuture<Void> lost = new CompletableFuture<>();
  private final Runnable ending = this::closeSoon;
  private final Runnable reset = this::lose;

  /** Guarded by this object, as all below. */
  private State state = State.UNOPENED;

  /** The transaction that may open it; null if there is none. */
  private @Nullable PendingWrite opening;

  /** From then on, the servers may have ended it. */
  private long endNanos;

  /** The next one. */
  private Future<?> renewal = CompletableFuture.completedFuture(null);

  /** The servers have been told to close it. */
  private boolean isTold;

  /**
   * @param calls opening and closing it may take their timeout
   * @param clock as {@link System#nanoTime}
   * @throws IllegalArgumentException if {@code ttl} is shorter than a second, or longer than any
   *     time to live may be
   */
  KeptLease(Calls calls, Duration ttl, LongSupplier clock) {
    this.calls = calls.direct();
    this.ttl = ttl;
    this.millis = TimeToLive.millis(ttl, "ttl", MIN_TTL_MILLIS, Limits.MAX_EXPIRY_MILLIS);
    this.clock = clock;
  }

  long id() {
    return id;
  }

  @Override
  public Duration ttl() {
    return ttl;
  }

  @Override
  public CompletableFuture<Void> lost() {
    return lost;
  }

  @Override
  public synchronized boolean isHeld() {
    if (state == State.HELD && endNanos - clock.getAsLong() <= 0) {
      state = State.LOST;
    }
    return state == State.HELD;
  }

  @Override
  public synchronized Duration remaining() {
    return isHeld() ? Duration.ofNanos(Math.max(0, leftNanos())) : Duration.ZERO;
  }

  /** Opens it. The answer is for {@link #opened}. */
  KvFuture<Long> open(Calls by) {
    return by.lease(Operation.Kind.OPEN_LEASE, id, millis);
  }

  /** It is open, by a request that was sent then: keeps it alive from now on. */
  void opened(long sentNanos) {
    synchronized (this) {
      if (state != State.UNOPENED) {
        return;
      }
      state = State.HELD;
      opening = null;
      extended(sentNanos);
    }
    calls.engine().atReset(reset);
    calls.engine().atClose(ending);
  }

  synchronized void openingBy(PendingWrite transaction) {
    if (state != State.UNOPENED || mayBeOpening()) {
      throw new IllegalStateException("the lease may already have been opened; use a new lease");
    }
    opening = transaction;
  }

  synchronized void notOpenedBy(PendingWrite transaction) {
    if (transaction.equals(opening)) {
      opening = null;
    }
  }

  /** Returns whether a transaction that opens it is pending, or was sent and has no result. */
  private boolean mayBeOpening() {
    return opening != null && (opening.failure() == null || opening.id() != null);
  }

  void closedByTransaction() {
    synchronized (this) {
      if (state == State.LOST) {
        return;
      }
      state = State.CLOSED;
      isTold = true;
      renewal.cancel(false);
    }
    calls.engine().forget(ending);
    calls.engine().forget(reset);
    // This may be a network thread, which must not run the application's dependent actions.
    calls.inBackground(() -> lost.cancel(false));
  }

  /** A request that was first sent then has opened or renewed it. */
  private synchronized void extended(long sentNanos) {
    endNanos = sentNanos + ttl.toNanos() - ttl.toNanos() / 100;
    renewAt(sentNanos + ttl.toNanos() / RENEWALS);
  }

  private synchronized void renewAt(long nanos) {
    if (state == State.HELD) {
      renewal = calls.engine().runAt(nanos, this::renew);
    }
  }

  /** Renews it, if it is held. */
  void renew() {
    if (!isHeld()) {
      lose();
      return;
    }
    var unused =
        calls
            .withTimeout(leftNanos())
            .lease(Operation.Kind.RENEW_LEASE, id, millis)
            .whenComplete(this::renewed);
  }

  private synchronized long leftNanos() {
    return endNanos - clock.getAsLong();
  }

  private void renewed(@Nullable Long sentNanos, @Nullable Throwable failure) {
    if (failure instanceof LeaseEndedException || !isHeld()) {
      lose();
    } else if (sentNanos != null) {
      extended(sentNanos);
    } else {
      renewAt(System.nanoTime() + ttl.toNanos() / RETRIES);
    }
  }

  private void lose() {
    calls.engine().forget(ending);
    calls.engine().forget(reset);
    synchronized (this) {
      if (state == State.CLOSED) {
        return;
      }
      state = State.LOST;
    }
    calls.inBackground(() -> lost.complete(null));
  }

  @Override
  public void close() {
    closeSoon().ifPresent(KvFuture::awaitUninterruptibly);
  }

  @Override
  public void close(Duration maxWait) {
    closeSoon().ifPresent(call -> call.awaitUninterruptibly(maxWait));
  }

  /** As {@link #close()}, without waiting. Returns the call; empty if there is nothing to close. */
  Optional<KvFuture<Long>> closeSoon() {
    boolean isLost;
    boolean isKnownClosed;
    synchronized (this) {
      isTold |= state == State.UNOPENED && !mayBeOpening();
      if (isHeld() || state == State.UNOPENED) {
        state = State.CLOSED;
        renewal.cancel(false);
      }
      isLost = state == State.LOST;
      isKnownClosed = isTold;
    }
    if (isKnownClosed) {
      lost.cancel(false);
      return Optional.empty();
    }
    if (isLost) {
      lose();
      return Optional.empty();
    }
    // Also if another thread has closed it just now: that one may be too late.
    KvFuture<Long> call = calls.lease(Operation.Kind.CLOSE_LEASE, id, 0);
    synchronized (this) {
      isTold = true;
    }
    calls.engine().forget(ending);
    calls.engine().forget(reset);
    lost.cancel(false);
    return Optional.of(call);
  }
}
