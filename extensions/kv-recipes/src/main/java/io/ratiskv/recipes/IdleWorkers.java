package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.recipes.JobClaims.Attempt;
import io.ratiskv.recipes.JobClaims.Claim;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets workers wait for jobs without a thundering herd. Of the idle workers that share an instance,
 * one watches the queue and the others queue up behind it. Between instances, a watcher that loses
 * a race backs off the next time, and so usually sees the winner's claim first.
 *
 * <p>A claim is a log entry even if it finds no job. So once a take has returned none, workers only
 * read until they see one. Thread-safe.
 */
final class IdleWorkers {
  private static final ClientLog LOG = ClientLog.of(IdleWorkers.class);
  private static final long MIN_HOLD_BACK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_HOLD_BACK_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final KvClient kv;
  private final JobKeys keys;
  private final JobClock clock;
  private final JobClaims claims;

  /** Makes an attempt of {@link #claims} whose job, if any, is to be delivered. */
  private final Supplier<Attempt> delivery;

  /** Held by the worker that watches the queue; the other idle workers wait for it. */
  private final ReentrantLock line = new ReentrantLock(true);

  /** Whether the watcher is waiting for a job, so that another attempt would be futile. */
  private volatile boolean isWatching;

  /** Whether the last take has returned no job. */
  private volatile boolean wasEmpty;

  /**
   * The backoff before a claim: doubled by a lost race, reset by a success. Guarded by the lock, as
   * is the next field.
   */
  private long holdBackNanos;

  /** Where the last watcher left no job free; null if that is not certain. */
  private @Nullable Attempt leftEmpty;

  IdleWorkers(
      KvClient kv, JobKeys keys, JobClock clock, JobClaims claims, Supplier<Attempt> delivery) {
    this.kv = kv;
    this.keys = keys;
    this.clock = clock;
    this.claims = claims;
    this.delivery = delivery;
  }

  /** Claims a job; null if there is none before the deadline. */
  @Nullable Claim take(Deadline deadline) throws InterruptedException {
    Claim claim = takeBefore(deadline);
    wasEmpty = claim == null;
    return claim;
  }

  private @Nullable Claim takeBefore(Deadline deadline) throws InterruptedException {
    Attempt attempt = isWatching && !deadline.isOver() ? null : attempt(deadline);
    if (attempt != null && (attempt.claim() != null || deadline.isOver())) {
      return attempt.claim();
    }
    boolean isFirst = line.tryLock(0, TimeUnit.NANOSECONDS);
    if (!isFirst && !line.tryLock(deadline.leftNanos(), TimeUnit.NANOSECONDS)) {
      return rehearsedAttempt().claim();
    }
    try {
      Attempt inherited = leftEmpty;
      leftEmpty = null;
      if (!isFirst || attempt == null) {
        Claim claim = inherited == null ? null : watchAndClaim(inherited, deadline);
        if (claim != null) {
          return claim;
        }
        // Try even if the deadline has passed: a short wait may end before its watch has started.
        attempt = attempt(deadline);
      }
      while (attempt.claim() == null && !deadline.isOver()) {
        Claim claim = watchAndClaim(attempt, deadline);
        if (claim != null || deadline.isOver()) {
          return claim;
        }
        attempt = attempt(deadline);
      }
      return attempt.claim();
    } finally {
      line.unlock();
    }
  }

  private Attempt attempt(Deadline deadline) {
    if (wasEmpty) {
      return rehearsedAttempt();
    }
    Attempt attempt = delivery.get();
    // Another worker may have promoted jobs between the attempt's requests. No watch will tell.
    boolean mayHaveMissed = attempt.claim() == null && deadline.isOver();
    return mayHaveMissed && claims.mayHaveFreeJob() ? delivery.get() : attempt;
  }

  private Attempt rehearsedAttempt() {
    Attempt empty = claims.rehearse();
    return empty != null ? empty : delivery.get();
  }

  /** Watches the queue and claims a job; returns null at the deadline, or if the watch ends. */
  private @Nullable Claim watchAndClaim(Attempt empty, Deadline deadline)
      throws InterruptedException {
    FreeJobs free = new FreeJobs(keys, clock, empty);
    Watch watch = kv.watchChanges(keys.all(), empty.position(), free);
    Claim claim = null;
    isWatching = true;
    try {
      while (free.await(deadline, randomHoldBack())) {
        claim = claimReported(free);
        if (claim != null || deadline.isOver()) {
          break;
        }
      }
      return claim;
    } finally {
      isWatching = false;
      // Read the position first, so that the next watch sees any job that becomes free after it.
      String reached = watch.position().isEmpty() ? empty.position() : watch.position();
      boolean isEmpty = !reached.isEmpty() && free.hasOnly(claim == null ? "" : claim.key());
      leftEmpty = isEmpty ? Attempt.none(reached, free.firstDueMillis()) : null;
      watch.close();
    }
  }

  /** Claims a job after the watch has ended a wait; returns null if there is none. */
  private @Nullable Claim claimReported(FreeJobs free) {
    long seen = free.beginAttempt();
    Attempt attempt = seen == 0 ? rehearseDespiteOutage() : null;
    if (attempt == null) {
      attempt = delivery.get();
      if (attempt.claim() != null) {
        holdBackNanos = 0;
        return attempt.claim();
      }
      backOff();
    }
    free.foundNone(attempt, seen);
    return null;
  }

  /** A waiting worker outlasts an outage, as its watch does, even if a job becomes due. */
  private @Nullable Attempt rehearseDespiteOutage() {
    try {
      return claims.rehearse();
    } catch (KvInterruptedException e) {
      throw e;
    } catch (KvException e) {
      LOG.debug("Could not look for due jobs; trying again", e);
      backOff();
      // A due time in the past ends the next wait after the hold-back time.
      return Attempt.none("", 0);
    }
  }

  private void backOff() {
    holdBackNanos = Math.clamp(2 * holdBackNanos, MIN_HOLD_BACK_NANOS, MAX_HOLD_BACK_NANOS);
  }

  private long randomHoldBack() {
    return ThreadLocalRandom.current().nextLong(holdBackNanos / 4, holdBackNanos + 1);
  }
}
