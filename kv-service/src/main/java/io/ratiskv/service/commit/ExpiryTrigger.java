package io.ratiskv.service.commit;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Refusal;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Submits an empty entry when a lease or a key is due, while this server leads: the state deletes
 * what is due whenever an entry is applied. Thread-safe.
 *
 * <p>Before that, it submits one now and then for the time that is in it: a server that was started
 * since the last entry doesn't know how long ago that was. If it leads next, all that expires is
 * late by so much.
 */
public final class ExpiryTrigger {
  /** How late an expiry may become in this way, as a part of the time that was left. */
  private static final int LATE_PART = 100;

  /** Less than the time between two checks. */
  private static final long MIN_PAUSE_MILLIS = 400;

  /**
   * An entry deletes 1,000 keys at most. With so many entries at once their way through the log
   * hardly counts. With more, a write that comes after them would wait for too long.
   */
  private static final int MAX_ENTRIES = 16;

  private final LongSupplier nextExpiryMillis;
  private final Committer committer;

  /** The reply to the last entry. Ratis may never give it if the leadership was lost meanwhile. */
  private CompletableFuture<Optional<Refusal.Builder>> last = new CompletableFuture<>();

  /** 0 before the first entry. */
  private long lastTerm;

  /** How many are submitted at once: twice as many each time that more is due after them. */
  private int entries = 1;

  /**
   * A trigger for one server.
   *
   * @param nextExpiryMillis the cluster's time at which something expires next
   */
  public ExpiryTrigger(LongSupplier nextExpiryMillis, Committer committer) {
    this.nextExpiryMillis = nextExpiryMillis;
    this.committer = committer;
  }

  /** To be called a few times a second. As long as more is due, it goes on by itself. */
  public synchronized void check() {
    submitIfDue(1);
  }

  private synchronized void submitIfDue(int atOnce) {
    long term = committer.raft().term();
    boolean isInFlight = term == lastTerm && !last.isDone();
    if (!isInFlight && committer.raft().isLeader() && isEntryDue()) {
      lastTerm = term;
      entries = atOnce;
      for (int i = 0; i < entries; i++) {
        last = committer.submitEmpty(FeatureLevel.BASIC);
      }
      // Not on the thread that applies entries, which must not wait for Raft's lock.
      var unused = last.thenAcceptAsync(this::ended, Background.THREADS);
    }
  }

  private boolean isEntryDue() {
    long left = nextExpiryMillis.getAsLong() - committer.clock().millis();
    return left <= 0
        || committer.clock().sinceEntryMillis() > Math.max(MIN_PAUSE_MILLIS, left / LATE_PART);
  }

  private void ended(Optional<Refusal.Builder> refusal) {
    if (refusal.isEmpty()) {
      submitIfDue(Math.min(2 * entries, MAX_ENTRIES));
    }
  }
}
