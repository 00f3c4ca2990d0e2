package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.internal.ClientLog;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Promotes waiting jobs: it moves them into the range that workers claim from, once they are due by
 * the queue's clock. Thread-safe.
 */
final class WaitingJobs {
  /** The due time of the first waiting job if there is none. */
  static final long NEVER = Long.MAX_VALUE;

  private static final ClientLog LOG = ClientLog.of(WaitingJobs.class);

  /** How often busy workers, which have no watch, look for new waiting jobs. */
  private static final long LOOK_MILLIS = 1_000;

  /** The pause after a rejected promotion. Each one carries its jobs into the Raft log. */
  private static final long PAUSE_MILLIS = 5_000;

  private final KvClient kv;
  private final JobKeys keys;
  private final JobClock clock;
  private final SharedTask promotion = new SharedTask(this::moveDueJobs);
  private final AtomicBoolean isBusyWorkerLooking = new AtomicBoolean();

  /** When a worker last looked, and what it found. Both only tell busy workers when to look. */
  private volatile long lastLookMillis = -LOOK_MILLIS;

  private volatile long firstDueMillis = NEVER;

  private volatile long rejectedMillis = -PAUSE_MILLIS;

  WaitingJobs(KvClient kv, JobKeys keys, JobClock clock) {
    this.kv = kv;
    this.keys = keys;
    this.clock = clock;
  }

  /** Lets one busy worker promote jobs if it is time, so that a backlog does not starve them. */
  void promoteIfTime() {
    long now = clock.millis();
    boolean isTime = firstDueMillis <= now || Math.abs(now - lastLookMillis) >= LOOK_MILLIS;
    if (!isTime || !isBusyWorkerLooking.compareAndSet(false, true)) {
      return;
    }
    try {
      var _ = promote();
    } finally {
      isBusyWorkerLooking.set(false);
    }
  }

  /**
   * Promotes some jobs if any is due. Otherwise it only reads one key. If an exhausted disk rejects
   * the promotion, the jobs count as waiting for a few more seconds.
   *
   * @return when the first waiting job was due before this call, or {@link #NEVER}
   */
  long promote() {
    lastLookMillis = clock.millis();
    long first = readFirstDue();
    firstDueMillis = afterPause(first);
    if (clock.isDue(afterPause(first))) {
      promotion.run();
    }
    return afterPause(first);
  }

  private long afterPause(long dueMillis) {
    return isPaused() ? Math.max(dueMillis, rejectedMillis + PAUSE_MILLIS) : dueMillis;
  }

  private boolean isPaused() {
    long since = clock.millis() - rejectedMillis;
    return since >= 0 && since < PAUSE_MILLIS;
  }

  private long readFirstDue() {
    Scan first = Scan.of(keys.waitingUntil(JobKeys.MAX_MILLIS)).keysOnly().limit(1);
    while (true) {
      try (Stream<Entry> found = kv.scan(first)) {
        Entry entry = found.findFirst().orElse(null);
        if (entry == null) {
          return NEVER;
        } else if (keys.isWaiting(entry.keyAsString())) {
          return keys.dueMillis(entry.keyAsString());
        }
        first = first.after(entry.key());
      }
    }
  }

  private void moveDueJobs() {
    JobMoves moves = new JobMoves();
    int jobs = 0;
    Scan due = Scan.of(keys.waitingUntil(clock.millis())).limit(JobMoves.MAX_JOBS);
    try (Stream<Entry> entries = kv.scan(due)) {
      for (Entry entry : (Iterable<Entry>) entries::iterator) {
        String key = entry.keyAsString();
        if (keys.isWaiting(key) && !moves.add(entry, keys.dueKey(keys.jobOf(key)))) {
          break;
        }
        jobs++;
      }
    } catch (UnavailableException e) {
      // The client repeats no scan that has begun, but the jobs that have arrived can be moved.
      if (jobs == 0) {
        throw e;
      }
    }
    try {
      moves.commit(kv);
    } catch (LimitExceededException e) {
      LOG.warn("Jobs that are due have to wait until the cluster has space", e);
      rejectedMillis = clock.millis();
    }
  }
}
