package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import io.ratiskv.recipes.JobPage.Item;
import io.ratiskv.recipes.JobPage.State;
import io.ratiskv.recipes.JobScan.Area;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Finds the free jobs of a queue that has more claimed and delayed jobs than a selector examines.
 * Its findings are hints: only the transaction that claims a job decides that the job is free.
 *
 * <p>The workers share one {@link JobScan} at a time. A scan ends among the delayed jobs, so it
 * misses the jobs of a producer whose clock is fast. A watch or a paced sweep of the remaining keys
 * finds those, and the next scan then reads up to them, which keeps their order. Thread-safe.
 */
final class CrowdedQueue {
  /** The pause between pages of the first sweep, which finds the jobs that no watch has seen. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

  private static final Duration LATER_PAUSE = Duration.ofSeconds(1);

  private final KvClient kv;
  private final JobKeys keys;
  private final AtomicBoolean isFinishingSweep = new AtomicBoolean();
  private volatile boolean isCrowded;

  /** The latest scan. Guarded by this object, as are all below. */
  private JobScan scan;

  /** The latest scan that left no job free; null if a selector has examined all keys since. */
  private @Nullable JobScan emptyScan;

  /** The key that the next scan must reach. */
  private String horizon = "";

  private boolean hasSwept;
  private Deadline nextSweep = Deadline.after(Duration.ZERO);
  private String sweptTo = "";
  private int sweptKeys;

  CrowdedQueue(KvClient kv, JobKeys keys) {
    this.kv = kv;
    this.keys = keys;
    this.scan = new JobScan(kv, keys);
  }

  /** Returns whether a take should search instead of using a selector for the whole queue. */
  boolean isCrowded() {
    return isCrowded;
  }

  /** Records that a selector for the whole queue has exceeded a limit. */
  void selectorFailed() {
    isCrowded = true;
  }

  /** Records that a selector for the whole queue has found no free job. */
  synchronized void selectorFoundNone() {
    if (!isCrowded) {
      emptyScan = null;
      horizon = "";
    }
  }

  /** Makes the next scan reach a job. */
  synchronized void mayBeFree(String job) {
    horizon = JobKeys.later(horizon, job);
  }

  /** Begins one take's search, and returns the argument for its calls of {@link #next}. */
  synchronized long beginSearch() {
    long latest = scan.number();
    if (scan.isOutdated()) {
      replace(scan);
    }
    return latest;
  }

  /**
   * Returns where to claim a job; null if a scan that is newer than the search has no job left.
   *
   * @param search the result of {@link #beginSearch}
   */
  @Nullable Area next(long search) {
    long tooOld = search;
    while (true) {
      JobScan current = current();
      Area area = current.area();
      if (area != null) {
        return area;
      } else if (!current.isExhausted()) {
        current.advance();
        if (current.suitsSelector()) {
          isCrowded = false;
        }
      } else if (current.number() <= tooOld) {
        replace(current);
      } else {
        foundNone(current);
        if (!sweep()) {
          return null;
        }
        tooOld = current().number();
      }
    }
  }

  private synchronized JobScan current() {
    return scan;
  }

  /** Starts a new scan, unless that has happened since the given one. */
  synchronized void replace(JobScan old) {
    if (scan.number() == old.number()) {
      scan = old.next(horizon);
      horizon = "";
    }
  }

  private synchronized void foundNone(JobScan by) {
    if (emptyScan == null || emptyScan.number() < by.number()) {
      emptyScan = by;
    }
  }

  /** Shortens a worker's wait to the sweep's next page, if delayed jobs may hide a free one. */
  synchronized Deadline untilSweep(Deadline deadline) {
    return mayHideJobs() ? deadline.atMost(Duration.ofNanos(nextSweep.leftNanos())) : deadline;
  }

  private synchronized boolean mayHideJobs() {
    return emptyScan != null && !emptyScan.tail().isEmpty();
  }

  /**
   * Continues the first sweep without pauses, since an instance that reports no job may never be
   * used again. Returns true at a free job; false at the end, or if another worker is doing this.
   */
  boolean finishFirstSweep() {
    if (!isFinishingSweep.compareAndSet(false, true)) {
      return false;
    }
    try {
      while (hurryFirstSweep()) {
        if (sweep()) {
          return true;
        }
      }
      return false;
    } finally {
      isFinishingSweep.set(false);
    }
  }

  /** Makes the first sweep's next page due, and returns whether there is one. */
  private synchronized boolean hurryFirstSweep() {
    if (hasSwept || !mayHideJobs()) {
      return false;
    }
    nextSweep = Deadline.after(Duration.ZERO);
    return true;
  }

  /** Reads the sweep's next page if that is due, and returns whether it has a free job. */
  boolean sweep() {
    JobScan head;
    String from;
    synchronized (this) {
      head = emptyScan;
      if (head == null || head.tail().isEmpty() || !nextSweep.isOver()) {
        return false;
      }
      pauseSweep();
      from = sweptTo;
    }
    JobPage page = JobPage.read(kv, keys, JobKeys.later(from, head.tail()), JobPage.MAX_KEYS);
    String lastFree = "";
    int keysRead = 0;
    for (Item item : page.items()) {
      lastFree = item.state() == State.FREE ? item.key() : lastFree;
      keysRead += item.state().keys;
    }
    synchronized (this) {
      mayBeFree(lastFree);
      if (sweptTo.equals(from)) {
        sweptTo = page.end();
        sweptKeys += keysRead;
        if (page.isLast()) {
          endSweep(head.keysRead() + sweptKeys);
        }
      }
      pauseSweep();
    }
    return !lastFree.isEmpty();
  }

  private void pauseSweep() {
    nextSweep = Deadline.after(hasSwept ? LATER_PAUSE : FIRST_PAUSE);
  }

  private void endSweep(int queueKeys) {
    if (queueKeys < JobScan.CROWD_KEYS) {
      isCrowded = false;
    }
    sweptTo = "";
    sweptKeys = 0;
    hasSwept = true;
  }
}
