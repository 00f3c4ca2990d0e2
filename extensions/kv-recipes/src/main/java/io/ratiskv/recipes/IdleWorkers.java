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
 * a race backs off the next time, and so usually sees the winner's claim first. Thread-safe.
 */
final class IdleWorkers {
  private static final ClientLog LOG = ClientLog.of(IdleWorkers.class);
  private static final long MIN_HOLD_BACK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_HOLD_BACK_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final KvClient kv;
  private final JobKeys keys;
  private final CrowdedQueue crowd;
  private final Supplier<Attempt> claims;

  /** Held by the worker that watches the queue; the other idle workers wait for it. */
  private final ReentrantLock line = new ReentrantLock(true);

  /** Whether the watcher is waiting for a job, so that another attempt would be futile. */
  private volatile boolean isWatching;

  /**
   * The backoff before a claim: doubled by a lost race, reset by a success. Guarded by the lock, as
   * is the next field.
   */
  private long holdBackNanos;

  /** A watch position at which the last watcher left no job free; empty if there is none. */
  private String emptyAt = "";

  IdleWorkers(KvClient kv, JobKeys keys, CrowdedQueue crowd, Supplier<Attempt> claims) {
    this.kv = kv;
    this.keys = keys;
    this.crowd = crowd;
    this.claims = claims;
  }

  /** Claims a job; null if there is none before the deadline. */
  @Nullable Claim take(Deadline deadline) throws InterruptedException {
    Claim claim = takeBefore(deadline);
    while (claim == null && crowd.finishFirstSweep()) {
      claim = claims.get().claim();
    }
    return claim;
  }

  private @Nullable Claim takeBefore(Deadline deadline) throws InterruptedException {
    Attempt attempt = isWatching && !deadline.isOver() ? null : claims.get();
    if (attempt != null && (attempt.claim() != null || deadline.isOver())) {
      return attempt.claim();
    }
    boolean isFirst = line.tryLock(0, TimeUnit.NANOSECONDS);
    if (!isFirst && !line.tryLock(deadline.leftNanos(), TimeUnit.NANOSECONDS)) {
      return claims.get().claim();
    }
    try {
      String inherited = emptyAt;
      emptyAt = "";
      if (!isFirst || attempt == null) {
        Claim claim = inherited.isEmpty() ? null : watchAndClaim(inherited, deadline);
        if (claim != null) {
          return claim;
        }
        // Try even if the deadline has passed: a short wait may end before its watch has started.
        attempt = claims.get();
      }
      while (attempt.claim() == null && !deadline.isOver()) {
        Claim claim = watchAndClaim(attempt.position(), deadline);
        if (claim != null || deadline.isOver()) {
          return claim;
        }
        attempt = claims.get();
      }
      return attempt.claim();
    } finally {
      line.unlock();
    }
  }

  /** Watches the queue and claims a job; returns null at the deadline, or if the watch ends. */
  private @Nullable Claim watchAndClaim(String position, Deadline deadline)
      throws InterruptedException {
    FreeJobs free = new FreeJobs(keys, position.isEmpty());
    Watch watch = kv.watchChanges(keys.range(), position, free);
    String claimed = "";
    isWatching = true;
    try {
      while (awaitJob(free, deadline)) {
        long seen = free.version();
        crowd.mayBeFree(free.last());
        Attempt attempt = claims.get();
        Claim claim = attempt.claim();
        if (claim != null) {
          holdBackNanos = 0;
          claimed = claim.key();
          return claim;
        }
        free.noneAt(Math.max(seen, attempt.version()));
        if (deadline.isOver()) {
          break;
        }
        holdBackNanos =
            Math.max(MIN_HOLD_BACK_NANOS, Math.min(2 * holdBackNanos, MAX_HOLD_BACK_NANOS));
      }
      return null;
    } finally {
      isWatching = false;
      crowd.mayBeFree(free.last());
      // Read the position first, so that the next watch sees any job that becomes free after it.
      String reached = watch.position().isEmpty() ? position : watch.position();
      emptyAt = free.hasOnly(claimed) ? reached : "";
      watch.close();
    }
  }

  /** Waits until a job may be free; returns false at the deadline, or if the watch ends. */
  private boolean awaitJob(FreeJobs free, Deadline deadline) throws InterruptedException {
    while (!free.await(crowd.untilSweep(deadline), randomHoldBack())) {
      if (deadline.isOver() || free.hasEnded()) {
        return false;
      }
      try {
        if (!crowd.isCrowded() || crowd.sweep()) {
          return true;
        }
      } catch (KvInterruptedException e) {
        throw e;
      } catch (KvException e) {
        // A waiting worker outlasts an outage, as its watch does.
        LOG.debug("Could not sweep a crowded queue; trying again later", e);
      }
    }
    return true;
  }

  private long randomHoldBack() {
    return ThreadLocalRandom.current().nextLong(holdBackNanos / 4, holdBackNanos + 1);
  }
}
