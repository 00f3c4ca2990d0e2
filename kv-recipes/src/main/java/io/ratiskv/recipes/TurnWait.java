package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Blocks the thread of one waiter until its turn is signaled, or until it should check again.
 *
 * <p>No signal comes if a holder's lease expires or if it runs an older library. So a waiter of a
 * lock soon also watches the place before it. A waiter of a semaphore, whose turn any holder can
 * bring, checks every second.
 */
final class TurnWait implements AutoCloseable {
  /** Most contended waits are shorter, and so need no second watch. */
  private static final Duration SIGNAL_ONLY = Duration.ofMillis(500);

  /** A signal and the departure that caused it arrive on two watches, in any order. */
  private static final Duration SIGNAL_LAG = Duration.ofMillis(20);

  private static final Duration SEMAPHORE_CHECK = Duration.ofSeconds(1);
  private static final Duration MIRROR_CHECK = Duration.ofSeconds(5);

  private final KvClient kv;
  private final Places places;
  private final KvLock.Held place;
  private final int permits;
  private final Semaphore wakeUps = new Semaphore(0);

  /** Watches the place for a signal or its deletion; null until it is needed. */
  private @Nullable Trigger signal;

  private boolean hasWaited;

  TurnWait(KvClient kv, Places places, KvLock.Held place, int permits) {
    this.kv = kv;
    this.places = places;
    this.place = place;
    this.permits = permits;
  }

  /** Returns true if the turn was signaled; false if the caller should check again. */
  boolean await(TurnQueue.Standing standing, Deadline deadline) throws InterruptedException {
    boolean isFirst = !hasWaited;
    hasWaited = true;
    if (isFirst) {
      wakeAt(place.lost());
    }
    String position = standing.position();
    if (position == null) {
      close();
    } else if (signal == null || (signal.fired().isDone() && !isSignaled())) {
      close();
      signal = new Trigger(kv, place.key(), position);
      wakeAt(signal.fired());
    }
    if (permits == 1) {
      if (signal == null || !isFirst || !sleep(deadline.atMost(SIGNAL_ONLY), null)) {
        awaitDeparture(requireNonNull(standing.blocker()), deadline);
      }
    } else if (signal != null) {
      sleep(deadline.atMost(SEMAPHORE_CHECK), null);
    } else {
      var unused =
          Recipes.await(kv, places.range(), this::mayHaveTurn, deadline.atMost(MIRROR_CHECK));
    }
    return isSignaled();
  }

  private void awaitDeparture(String blocker, Deadline deadline) throws InterruptedException {
    if (deadline.isOver()) {
      return;
    }
    try (Trigger departure = new Trigger(kv, blocker)) {
      wakeAt(departure.fired());
      sleep(deadline, departure);
    }
    if (signal != null) {
      sleep(deadline.atMost(SIGNAL_LAG), null);
    }
  }

  private @Nullable Boolean mayHaveTurn(List<Entry> all) {
    long upToHere =
        all.stream().filter(places::mayBePlace).filter(e -> e.version() <= place.token()).count();
    return (upToHere <= permits || !place.isHeld()) ? true : null;
  }

  private boolean isSignaled() {
    return signal != null && signal.hasFiredFor(place.key() + TurnQueue.SIGNAL);
  }

  private void wakeAt(CompletableFuture<?> event) {
    var unused = event.whenComplete((result, failure) -> wakeUps.release());
  }

  /** Returns true if a trigger fired or the place was lost; false at the deadline. */
  private boolean sleep(Deadline deadline, @Nullable Trigger other) throws InterruptedException {
    while (!hasFired(signal) && !hasFired(other) && place.isHeld()) {
      if (!wakeUps.tryAcquire(deadline.leftNanos(), TimeUnit.NANOSECONDS)) {
        return false;
      }
    }
    return true;
  }

  private static boolean hasFired(@Nullable Trigger trigger) {
    return trigger != null && trigger.fired().isDone();
  }

  @Override
  public void close() {
    if (signal != null) {
      signal.close();
      signal = null;
    }
  }
}
