package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.recipes.JobPage.Item;
import io.ratiskv.recipes.JobPage.State;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One scan of a crowded queue from its start, which serves many takes. It reads a page whenever its
 * free jobs are used up, and ends after a few delayed jobs, since later keys are due later still.
 * It ignores jobs that are added after it has begun, because they could overtake a job that their
 * producer has added to a page that was already read. Thread-safe.
 */
final class JobScan {
  /** A queue with fewer keys than this is left to the selector, which examines 10,000. */
  static final int CROWD_KEYS = 5_000;

  private static final int MAX_DELAYED = 50;
  private static final int SPARE_KEYS = 32;

  /** The most jobs that an area has before its first free job. */
  private static final int NEARBY_JOBS = 128;

  /** A backlog of this many jobs behind fewer than {@link #FEW_KEYS} is left to the selector. */
  private static final int BACKLOG_JOBS = 50;

  private static final int FEW_KEYS = 1_000;

  /** A scan serves takes for a second for each so many keys that it had to pass. */
  private static final int KEYS_PER_SECOND = 2_000;

  private static final int MAX_SECONDS = 10;

  /**
   * A part of the queue in which a selector is cheap, and finds the first free job.
   *
   * @param job the first job that the scan found free
   * @param prefix a prefix of that job's key
   * @param version jobs with a higher version must not be selected
   */
  record Area(JobScan scan, String job, String prefix, long version) {}

  private final KvClient kv;
  private final JobKeys keys;
  private final long number;

  /** The delayed jobs up to this key do not end the scan. */
  private final String horizon;

  /** Keeps workers from reading the same page. Correctness does not depend on it. */
  private final ReentrantLock reading = new ReentrantLock();

  /** The length of each free job's area prefix. Guarded by this object, as are all below. */
  private final NavigableMap<String, Integer> free = new TreeMap<>();

  private final Deque<String> nearby = new ArrayDeque<>();

  /** The version at which the scan began; 0 until it is known. */
  private long version;

  private String cursor = "";
  private int pageSize;
  private boolean isComplete;
  private String tail = "";
  private String lastFree = "";
  private long firstFreeNanos;
  private int keysRead;
  private int keysPassed;
  private int delayed;

  /** Creates the predecessor of a queue's first scan, which is exhausted. */
  JobScan(KvClient kv, JobKeys keys) {
    this(kv, keys, 0, "", 0);
    isComplete = true;
  }

  private JobScan(KvClient kv, JobKeys keys, long number, String horizon, int expectedKeys) {
    this.kv = kv;
    this.keys = keys;
    this.number = number;
    this.horizon = JobKeys.later(horizon, keys.endOfPresent());
    this.pageSize = Math.max(expectedKeys, State.DELAYED.keys * MAX_DELAYED) + SPARE_KEYS;
  }

  /** Returns the next scan, which reaches the given key and the free jobs that this one knows. */
  synchronized JobScan next(String atLeastTo) {
    String known = isComplete ? lastFree : JobKeys.later(horizon, lastFree);
    return new JobScan(kv, keys, number + 1, JobKeys.later(known, atLeastTo), keysRead);
  }

  long number() {
    return number;
  }

  /** Returns where to claim a job; null if the pages that were read have no free job left. */
  synchronized @Nullable Area area() {
    Map.Entry<String, Integer> first = free.firstEntry();
    if (first == null) {
      return null;
    }
    String job = first.getKey();
    int length = Math.max(first.getValue(), distinctLength(job, tail));
    return new Area(this, job, job.substring(0, Math.min(length, job.length() - 1)), version);
  }

  /** Forgets the jobs up to this key, which are no longer free. */
  synchronized void passed(String key) {
    free.headMap(key, true).clear();
  }

  /** Returns whether the scan has ended, and has no free job left. That is final. */
  synchronized boolean isExhausted() {
    return isComplete && free.isEmpty();
  }

  /** Returns whether it is time to look for jobs that have become free before the found ones. */
  synchronized boolean isOutdated() {
    int seconds = Math.max(1, Math.min(keysPassed / KEYS_PER_SECOND, MAX_SECONDS));
    return !free.isEmpty()
        && System.nanoTime() - firstFreeNanos > TimeUnit.SECONDS.toNanos(seconds);
  }

  /** Returns whether a selector for the whole queue would be cheap. */
  synchronized boolean suitsSelector() {
    return (isComplete && tail.isEmpty() && keysRead < CROWD_KEYS)
        || (free.size() >= BACKLOG_JOBS && keysPassed < FEW_KEYS);
  }

  /** Returns the delayed job at which the scan ended; empty if there is none. */
  synchronized String tail() {
    return tail;
  }

  synchronized int keysRead() {
    return keysRead;
  }

  /** Makes the scan's next request, unless another worker has found free jobs meanwhile. */
  void advance() {
    boolean isLocked = false;
    try {
      // The wait is limited, so that workers do not time out one after another in an outage.
      isLocked = reading.tryLock(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      // The next call to the cluster reports the interrupt.
      Thread.currentThread().interrupt();
    }
    try {
      readPage();
    } finally {
      if (isLocked) {
        reading.unlock();
      }
    }
  }

  private void readPage() {
    String from;
    int size;
    boolean hasBegun;
    synchronized (this) {
      if (isComplete || !free.isEmpty()) {
        return;
      }
      from = cursor;
      size = pageSize;
      hasBegun = version != 0;
    }
    if (hasBegun) {
      add(from, JobPage.read(kv, keys, from, Math.min(size, JobPage.MAX_KEYS)));
      return;
    }
    JobPage only = size > JobPage.MAX_KEYS ? null : JobPage.read(kv, keys, "", size);
    if (only != null
        && (only.isLast() || only.items().stream().filter(this::isAhead).count() >= MAX_DELAYED)) {
      synchronized (this) {
        if (version == 0) {
          version = only.version();
          add("", only);
        }
      }
      return;
    }
    // Several pages are not one snapshot, so they need a version from before the first of them.
    long now = kv.commit(new Transaction()).version();
    synchronized (this) {
      if (version == 0) {
        version = now;
        pageSize = Math.min(2 * size, JobPage.MAX_KEYS);
      }
    }
  }

  private synchronized void add(String from, JobPage page) {
    if (isComplete || !cursor.equals(from)) {
      return;
    }
    cursor = page.end();
    pageSize = Math.min(2 * pageSize, JobPage.MAX_KEYS);
    isComplete = page.isLast();
    for (Item item : page.items()) {
      keysRead += item.state().keys;
      if (item.state() != State.FREE) {
        keysPassed += item.state().keys;
      } else if (item.version() <= version) {
        firstFreeNanos = lastFree.isEmpty() ? System.nanoTime() : firstFreeNanos;
        lastFree = item.key();
        String before = nearby.size() < NEARBY_JOBS ? "" : nearby.getFirst();
        free.put(lastFree, distinctLength(lastFree, before));
      }
      nearby.add(item.key());
      if (nearby.size() > NEARBY_JOBS) {
        nearby.removeFirst();
      }
      if (isAhead(item) && ++delayed == MAX_DELAYED) {
        tail = item.key();
        isComplete = true;
        return;
      }
    }
  }

  /** Returns whether an item suggests that no later job is free. */
  private boolean isAhead(Item item) {
    return item.state() == State.DELAYED && item.key().compareTo(horizon) > 0;
  }

  /** Returns the length of a job's shortest prefix that excludes another key, if there is one. */
  private int distinctLength(String job, String other) {
    int common = Arrays.mismatch(job.toCharArray(), other.toCharArray());
    return Math.max(keys.prefix().length(), common + 1);
  }
}
