package io.ratiskv.recipes;

import io.ratiskv.client.KvClient;
import io.ratiskv.recipes.JobSearch.Area;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Finds the free jobs behind more jobs in progress than a selector examines. One {@link JobSearch}
 * serves many takes. Its findings are hints: only the transaction that claims a job decides that
 * the job is free. Thread-safe.
 */
final class CrowdedQueue {
  /** If fewer keys precede the first free job, the selector, which examines 10,000, takes over. */
  private static final int CROWD_KEYS = 5_000;

  private static final int MAX_REMEMBERED_JOBS = 2_000;

  /** How long a search serves takes, and so how long a job that becomes free can be passed over. */
  private static final Duration LIFETIME = Duration.ofSeconds(3);

  /**
   * Where to claim a job.
   *
   * @param search the number of the search that found the area
   * @param version that of the search. A newer job must not be selected, because it could overtake
   *     one that its producer has added to an earlier area
   */
  record Hint(Area area, long search, long version) {}

  private final KvClient kv;
  private final JobKeys keys;
  private final StoredDelays storedDelays;
  private final SharedTask sharedSearch = new SharedTask(this::search);
  private final AtomicLong searches = new AtomicLong();
  private volatile boolean isCrowded;

  /** The jobs that may still be free, in key order. Guarded by this object, as are all below. */
  private Deque<Area> free = new ArrayDeque<>();

  private long search;
  private long version;

  /** Whether the search has seen, or would have seen, free jobs that are not remembered. */
  private boolean hasMore;

  private Deadline outdated = Deadline.never();
  private @Nullable String firstStoredDelay;

  CrowdedQueue(KvClient kv, JobKeys keys, JobClock clock) {
    this.kv = kv;
    this.keys = keys;
    this.storedDelays = new StoredDelays(kv, keys, clock);
  }

  /** Returns whether a take should follow hints instead of using a selector for the whole queue. */
  boolean isCrowded() {
    return isCrowded;
  }

  /** Records that a selector for the whole queue has exceeded a limit. */
  void selectorFailed() {
    isCrowded = true;
  }

  /** Returns false if reads show that no job is free, whether or not the queue is crowded. */
  boolean mayHaveFreeJob() {
    if (isCrowded) {
      return next() != null;
    }
    JobSearch first = JobSearch.run(kv, keys, 1);
    isCrowded = first.keysPassed() >= CROWD_KEYS;
    return !first.free().isEmpty();
  }

  /** Returns where to claim a job; null if a new search leaves none. */
  @Nullable Hint next() {
    Hint hint = becomesOutdated() ? null : first();
    if (hint != null) {
      return hint;
    }
    while (true) {
      sharedSearch.run();
      moveStoredDelays();
      synchronized (this) {
        if (!free.isEmpty() || !hasMore) {
          return first();
        }
      }
    }
  }

  /** Forgets the jobs up to this key, which a claim that followed the hint has found taken. */
  synchronized void passed(Hint hint, String key) {
    while (hint.search() == search
        && !free.isEmpty()
        && free.getFirst().job().compareTo(key) <= 0) {
      free.removeFirst();
    }
  }

  /** Forgets all jobs of a hint's search, so that the next take searches again. */
  synchronized void discard(Hint hint) {
    if (hint.search() == search) {
      free.clear();
      hasMore = true;
    }
  }

  /** Returns true for one worker. The others use the old hints while that worker searches. */
  private synchronized boolean becomesOutdated() {
    boolean isOutdated = outdated.isOver();
    if (isOutdated) {
      outdated = Deadline.after(LIFETIME);
    }
    return isOutdated;
  }

  private synchronized @Nullable Hint first() {
    return free.isEmpty() ? null : new Hint(free.getFirst(), search, version);
  }

  private void search() {
    long number = searches.incrementAndGet();
    JobSearch found = JobSearch.run(kv, keys, MAX_REMEMBERED_JOBS);
    synchronized (this) {
      if (number < search) {
        return;
      }
      search = number;
      free = new ArrayDeque<>(found.free());
      version = found.version();
      hasMore = free.size() == MAX_REMEMBERED_JOBS;
      outdated = Deadline.after(LIFETIME);
      isCrowded = found.keysPassed() >= CROWD_KEYS;
      firstStoredDelay = found.firstStoredDelay();
    }
  }

  /** Runs outside the search, because it can take long, and other workers need not wait for it. */
  private void moveStoredDelays() {
    String first;
    synchronized (this) {
      first = firstStoredDelay;
      firstStoredDelay = null;
    }
    if (first != null) {
      storedDelays.moveFrom(first);
    }
  }
}
