package io.ratiskv.recipes;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.recipes.JobClaims.Attempt;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches the changes to a queue, so that an idle worker attempts a claim only while a job is
 * unclaimed or has become due. Thread-safe.
 */
final class FreeJobs implements BackgroundWatchListener, MustStartInTime {
  private static final int MAX_TRACKED = 1_000;

  /** How often a wait for a job's due time reads the clock, which can step. */
  private static final long CLOCK_CHECK_MILLIS = 1_000;

  private final JobKeys keys;
  private final JobClock clock;

  /** The version at which each job became free. Guarded by this object, as are all below. */
  private final Map<String, Long> free = new HashMap<>();

  /** Whether there may be a free job that is missing from the map. */
  private boolean isUncertain;

  /** Whether the watch starts at an unknown point, so that earlier changes are missed. */
  private boolean hasGap;

  /** Whether the map has tracked every free job since the watch started. */
  private boolean isComplete = true;

  /** No job that was waiting when the last attempt began is due earlier. */
  private long knownDueMillis;

  /** No job that the watch has reported since then is due earlier. */
  private long reportedDueMillis = WaitingJobs.NEVER;

  private long emptyAtVersion;
  private boolean hasStarted;
  private @Nullable KvException end;

  /** Creates the listener for a watch from the position of an attempt that found no job. */
  FreeJobs(JobKeys keys, JobClock clock, Attempt empty) {
    this.keys = keys;
    this.clock = clock;
    this.hasGap = empty.position().isEmpty();
    this.knownDueMillis = empty.firstDueMillis();
  }

  /**
   * Waits until a job has stayed free or due for a hold-back time, in which another worker can
   * claim it.
   *
   * @param holdBackNanos the hold-back time if one job is free; divided by the number of free jobs
   * @return false at the deadline, or if the watch ended and a new one is needed
   * @throws KvException if the watch could not be started
   */
  synchronized boolean await(Deadline deadline, long holdBackNanos) throws InterruptedException {
    long idleUntil = System.nanoTime();
    while (end == null) {
      long untilDue = nanosUntilDue();
      boolean isIdle = free.isEmpty() && !isUncertain && untilDue > 0;
      long held = holdBackNanos / Math.max(1, free.size()) - (System.nanoTime() - idleUntil);
      if (!isIdle && (held <= 0 || deadline.isOver())) {
        return true;
      } else if (deadline.isOver()) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(
          this, Math.min(deadline.leftNanos(), isIdle ? untilDue : held));
      idleUntil = isIdle ? System.nanoTime() : idleUntil;
    }
    throwIfNotStarted(end);
    return false;
  }

  private long nanosUntilDue() {
    long due = firstDueMillis();
    return due == WaitingJobs.NEVER
        ? Long.MAX_VALUE
        : TimeUnit.MILLISECONDS.toNanos(Math.clamp(due - clock.millis(), 0, CLOCK_CHECK_MILLIS));
  }

  private void throwIfNotStarted(KvException why) {
    // A refusal only means that the servers no longer have the history since the watch position.
    if (!hasStarted && !(why instanceof RefusedException)) {
      why.fillInStackTrace();
      throw why;
    }
  }

  /**
   * Records that an attempt begins. Returns the version at which the newest of the free jobs became
   * free; 0 if none is known.
   */
  synchronized long beginAttempt() {
    isComplete &= !isUncertain;
    isUncertain = false;
    knownDueMillis = firstDueMillis();
    reportedDueMillis = WaitingJobs.NEVER;
    return free.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  /** Returns a time before which no waiting job is due. */
  synchronized long firstDueMillis() {
    return Math.min(knownDueMillis, reportedDueMillis);
  }

  /** Returns whether it is certain that no other job is free. */
  synchronized boolean hasOnly(String job) {
    return isComplete && !isUncertain && free.keySet().stream().allMatch(job::equals);
  }

  /**
   * Records that an attempt found no job, and forgets the jobs that were free before it.
   *
   * @param seen the result of {@link #beginAttempt}
   */
  synchronized void foundNone(Attempt attempt, long seen) {
    knownDueMillis = attempt.firstDueMillis();
    emptyAtVersion = Math.max(emptyAtVersion, Math.max(seen, attempt.version()));
    free.values().removeIf(since -> since <= emptyAtVersion);
  }

  @Override
  public void state(List<Entry> entries) {}

  @Override
  public synchronized void changed(List<Change> changes) {
    for (Change change : changes) {
      String key = change.keyAsString();
      if (!change.deleted() && keys.isWaiting(key)) {
        reportedDueMillis = Math.min(reportedDueMillis, keys.dueMillis(key));
      }
      boolean isClaim = key.endsWith(JobKeys.CLAIM);
      String job = isClaim ? key.substring(0, key.length() - JobKeys.CLAIM.length()) : key;
      if (!keys.isJob(job) || change.version() <= emptyAtVersion) {
        continue;
      }
      // A job becomes free when it is added or promoted, and when its claim is deleted.
      if (isClaim != change.deleted()) {
        free.remove(job);
      } else if (free.size() < MAX_TRACKED) {
        free.put(job, change.version());
      } else {
        isUncertain = true;
      }
    }
  }

  @Override
  public synchronized void reached(long version) {
    isUncertain |= hasGap;
    hasGap = false;
    hasStarted = true;
    notifyAll();
  }

  @Override
  public synchronized void ended(KvException why) {
    end = why;
    notifyAll();
  }
}
