package io.ratiskv.recipes;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.internal.Signal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Watches the changes to a queue, so that an idle worker attempts a claim only while a job is
 * unclaimed. Thread-safe.
 */
final class FreeJobs implements BackgroundWatchListener, MustStartInTime {
  private static final int MAX_TRACKED = 1_000;

  private final JobKeys keys;

  /** The version at which each job became free. Guarded by this object, as are all below. */
  private final Map<String, Long> free = new HashMap<>();

  /** Whether there may be a free job that is missing from the map. */
  private boolean isUncertain;

  /** Whether the watch starts at an unknown point, so that earlier changes are missed. */
  private boolean hasGap;

  /** Whether the map has tracked every free job since the watch started. */
  private boolean isComplete = true;

  private final Signal progress = new Signal();
  private long emptyAtVersion;
  private boolean hasStarted;
  private @Nullable KvException end;

  FreeJobs(JobKeys keys, boolean hasGap) {
    this.keys = keys;
    this.hasGap = hasGap;
  }

  /**
   * Waits until a job has stayed free for a hold-back time, in which another worker can claim it.
   *
   * @param holdBackNanos the hold-back time if one job is free; divided by the number of free jobs
   * @return false at the deadline, or if the watch ended and a new one is needed
   * @throws KvException if the watch could not be started
   */
  boolean await(Deadline deadline, long holdBackNanos) throws InterruptedException {
    long idleUntil = System.nanoTime();
    while (true) {
      boolean isIdle;
      long held;
      CountDownLatch change;
      synchronized (this) {
        if (end != null) {
          throwIfNotStarted(end);
          return false;
        }
        isIdle = free.isEmpty() && !isUncertain;
        held = holdBackNanos / Math.max(1, free.size()) - (System.nanoTime() - idleUntil);
        if (!isIdle && (held <= 0 || deadline.isOver())) {
          isComplete &= !isUncertain;
          isUncertain = false;
          return true;
        }
        change = progress.next();
      }
      if (deadline.isOver()) {
        return false;
      }
      long left = deadline.leftNanos();
      var _ = change.await(isIdle ? left : Math.min(left, held), TimeUnit.NANOSECONDS);
      idleUntil = isIdle ? System.nanoTime() : idleUntil;
    }
  }

  private void throwIfNotStarted(KvException why) {
    // A refusal only means that the servers no longer have the history since the watch position.
    if (!hasStarted && !(why instanceof RefusedException)) {
      why.fillInStackTrace();
      throw why;
    }
  }

  /** Returns the version at which the newest of the free jobs became free; 0 if there is none. */
  synchronized long version() {
    return free.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  /** Returns the last of the free jobs in key order; empty if there is none. */
  synchronized String last() {
    return free.keySet().stream().reduce("", JobKeys::later);
  }

  synchronized boolean hasEnded() {
    return end != null;
  }

  /** Returns whether it is certain that no other job is free. */
  synchronized boolean hasOnly(String job) {
    return isComplete && !isUncertain && free.keySet().stream().allMatch(job::equals);
  }

  /**
   * Forgets all jobs that became free up to {@code version}, at which a claim found no free job.
   */
  synchronized void noneAt(long version) {
    emptyAtVersion = Math.max(emptyAtVersion, version);
    free.values().removeIf(since -> since <= emptyAtVersion);
  }

  @Override
  public void state(List<Entry> entries) {}

  @Override
  public synchronized void changed(List<Change> changes) {
    for (Change change : changes) {
      String key = change.keyAsString();
      boolean isClaim = key.endsWith(JobKeys.CLAIM);
      String job = isClaim ? key.substring(0, key.length() - JobKeys.CLAIM.length()) : key;
      if (!keys.isJob(job) || change.version() <= emptyAtVersion) {
        continue;
      }
      // A job becomes free when it is added, and when its claim or delay is deleted.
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
    progress.wakeAll();
  }

  @Override
  public synchronized void ended(KvException why) {
    end = why;
    progress.wakeAll();
  }
}
