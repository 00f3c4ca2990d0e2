package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.TransactionResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Blocks one waiter's thread until the lock is handed over, or until it should check again.
 *
 * <p>No signal is sent if a holder's lease expires. A lock waiter therefore also watches its
 * predecessor's key after a short time. A semaphore waiter, which any holder can unblock, polls
 * every second. Only a client's oldest waiter does either, because its other waiters cannot acquire
 * first.
 */
final class TurnWait {
  /** The wait before also watching the predecessor. Most contended waits are shorter. */
  private static final Duration SIGNAL_ONLY = Duration.ofMillis(500);

  /** Replaces {@link #SIGNAL_ONLY} for a waiter that has just become its client's oldest. */
  private static final Duration SIGNAL_ONLY_AS_OLDEST = Duration.ofMillis(100);

  /**
   * How long to wait for the signal after the predecessor left; two watches deliver in any order.
   */
  private static final Duration SIGNAL_LAG = Duration.ofMillis(20);

  private static final Duration SEMAPHORE_CHECK = Duration.ofSeconds(1);
  private static final Duration MIRROR_CHECK = Duration.ofSeconds(5);

  private final KvClient kv;
  private final Places places;
  private final KvLock.Held place;
  private final int permits;
  private final LocalWaiters.Waiter waiter;

  private boolean hasWaited;
  private boolean expectsSignal;

  TurnWait(KvClient kv, Places places, KvLock.Held place, int permits, LocalWaiters.Waiter waiter) {
    this.kv = kv;
    this.places = places;
    this.place = place;
    this.permits = permits;
    this.waiter = waiter;
  }

  /**
   * Waits, and returns true if the lock was handed over; false if the caller should check again.
   */
  boolean await(TurnQueue.Standing standing, Deadline deadline) throws InterruptedException {
    boolean isFirst = !hasWaited;
    hasWaited = true;
    if (isFirst) {
      wakeAt(place.lost());
    }
    TransactionResult check = standing.check();
    expectsSignal = check != null;
    if (check != null) {
      waiter.expectSignal(place.token(), check);
      if (isFirst || permits > 1) {
        sleep(deadline.atMost(permits == 1 ? SIGNAL_ONLY : SEMAPHORE_CHECK));
      }
      if (!waiter.isOldest()) {
        sleep(deadline, waiter::isOldest);
        sleep(deadline.atMost(SIGNAL_ONLY_AS_OLDEST));
      }
    }
    if (permits == 1) {
      awaitDeparture(requireNonNull(standing.blocker()), deadline);
    } else if (check == null) {
      var _ = Recipes.await(kv, places.range(), this::mayHaveTurn, deadline.atMost(MIRROR_CHECK));
    }
    return expectsSignal && waiter.isSignaled();
  }

  private void awaitDeparture(String blocker, Deadline deadline) throws InterruptedException {
    if (deadline.isOver() || hasNews()) {
      return;
    }
    try (Trigger departure = new Trigger(kv, blocker)) {
      wakeAt(departure.fired());
      sleep(deadline, departure.fired()::isDone);
    }
    if (expectsSignal) {
      sleep(deadline.atMost(SIGNAL_LAG));
    }
  }

  private @Nullable Boolean mayHaveTurn(List<Entry> all) {
    long upToHere =
        all.stream().filter(places::mayBePlace).filter(e -> e.version() <= place.token()).count();
    return (upToHere <= permits || !place.isHeld()) ? true : null;
  }

  private boolean hasNews() {
    return (expectsSignal && waiter.hasNews()) || !place.isHeld();
  }

  private void wakeAt(CompletableFuture<?> event) {
    var _ = event.whenComplete((result, failure) -> waiter.wake());
  }

  private void sleep(Deadline deadline) throws InterruptedException {
    sleep(deadline, () -> false);
  }

  /** Blocks until the waiter's state may have changed, the condition holds, or time runs out. */
  private void sleep(Deadline deadline, BooleanSupplier condition) throws InterruptedException {
    boolean isInTime = true;
    while (isInTime && !hasNews() && !condition.getAsBoolean()) {
      isInTime = waiter.awaitWakeUp(deadline);
    }
  }
}
