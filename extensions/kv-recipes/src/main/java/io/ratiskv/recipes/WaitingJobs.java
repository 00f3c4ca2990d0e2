package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.recipes.JobClaims.Attempt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Promotes waiting jobs: it moves them into the range that workers claim from, once they are due by
 * the queue's clock.
 *
 * <p>An exhausted disk rejects such moves. Promotions then pause, and workers claim the due jobs
 * where they wait. Thread-safe.
 */
final class WaitingJobs {
  /** The due time of the first waiting job if there is none. */
  static final long NEVER = Long.MAX_VALUE;

  private static final ClientLog LOG = ClientLog.of(WaitingJobs.class);

  /** How often busy workers, which have no watch, look for new waiting jobs. */
  private static final long LOOK_MILLIS = 1_000;

  /** The pause after a rejected promotion. Each one carries its jobs into the Raft log. */
  private static final Duration PAUSE = Duration.ofSeconds(5);

  /** How many waiting jobs one request checks for claims during a pause. */
  private static final int CHECKED_JOBS = 64;

  private final KvClient kv;
  private final JobKeys keys;
  private final JobClock clock;
  private final SharedTask promotion = new SharedTask(this::moveDueJobs);
  private final AtomicBoolean isBusyWorkerLooking = new AtomicBoolean();

  /** When a worker last looked. Like the next two fields, it only tells workers when to look. */
  private volatile long lastLookMillis = -LOOK_MILLIS;

  private volatile long nextLookMillis = NEVER;

  /** The new key of the first job that the last look has promoted; null if none was due. */
  private volatile @Nullable String firstPromoted;

  private volatile Deadline pause = Deadline.after(Duration.ZERO);

  WaitingJobs(KvClient kv, JobKeys keys, JobClock clock) {
    this.kv = kv;
    this.keys = keys;
    this.clock = clock;
  }

  /**
   * Lets one busy worker promote jobs if it is time, so that a backlog does not starve them.
   *
   * @param unlessJobsWait makes the worker's attempt on condition that no job waits, and otherwise
   *     returns null. Unless the last look has found a job, this saves the request for the look
   * @return the result of that attempt; null if the worker still has to make one
   */
  @Nullable Attempt promoteIfTime(Supplier<@Nullable Attempt> unlessJobsWait) {
    long now = clock.millis();
    boolean isTime = nextLookMillis <= now || Math.abs(now - lastLookMillis) >= LOOK_MILLIS;
    if (!isTime || !isBusyWorkerLooking.compareAndSet(false, true)) {
      return null;
    }
    try {
      lastLookMillis = now;
      boolean expectsNone = nextLookMillis == NEVER && firstPromoted == null && pause.isOver();
      Attempt attempt = expectsNone ? unlessJobsWait.get() : null;
      if (attempt == null) {
        var _ = promote();
      }
      return attempt;
    } finally {
      isBusyWorkerLooking.set(false);
    }
  }

  /**
   * Promotes some jobs if any is due, except during a pause. Otherwise it only reads.
   *
   * @return when the first waiting job was due before this call, or {@link #NEVER}. During a pause,
   *     claimed jobs do not count
   */
  long promote() {
    lastLookMillis = clock.millis();
    boolean isPaused = !pause.isOver();
    Optional<String> first = isPaused ? firstUnclaimed() : first();
    long due = first.map(keys::dueMillis).orElse(NEVER);
    boolean promotes = !isPaused && clock.isDue(due);
    nextLookMillis = isPaused ? NEVER : due;
    firstPromoted = promotes ? keys.promoted(first.orElseThrow()) : null;
    if (promotes) {
      promotion.run();
    }
    return due;
  }

  /**
   * Records a claim. The jobs that still wait follow the promoted ones, so they need no move until
   * the workers have reached those. Behind a backlog, one write then moves many jobs.
   */
  void claimed(String key) {
    String promoted = firstPromoted;
    if (promoted != null && key.compareTo(promoted) >= 0) {
      nextLookMillis = 0;
    }
  }

  /** During a pause, returns the key of the first waiting job that is due and not claimed. */
  Optional<String> firstUnpromoted() {
    return pause.isOver()
        ? Optional.empty()
        : firstUnclaimed().filter(key -> clock.isDue(keys.dueMillis(key)));
  }

  private Optional<String> first() {
    return find(1, page -> page.stream().findFirst());
  }

  private Optional<String> firstUnclaimed() {
    return find(
        CHECKED_JOBS,
        page -> {
          List<GetResult> claims =
              kv.getAll(page.stream().map(key -> keys.promoted(key) + JobKeys.CLAIM).toList());
          return IntStream.range(0, page.size())
              .filter(i -> !claims.get(i).found())
              .mapToObj(page::get)
              .findFirst();
        });
  }

  /** Reads the keys of the waiting jobs in pages, until {@code choose} returns one. */
  private Optional<String> find(int pageSize, Function<List<String>, Optional<String>> choose) {
    Scan next = Scan.of(keys.waitingUntil(JobKeys.MAX_MILLIS)).keysOnly().limit(pageSize);
    while (true) {
      List<Entry> page;
      try (Stream<Entry> found = kv.scan(next)) {
        page = found.toList();
      }
      List<String> jobs = page.stream().map(Entry::keyAsString).filter(keys::isWaiting).toList();
      Optional<String> chosen = jobs.isEmpty() ? Optional.empty() : choose.apply(jobs);
      if (chosen.isPresent() || page.size() < pageSize) {
        return chosen;
      }
      next = next.after(page.getLast().key());
    }
  }

  private void moveDueJobs() {
    JobMoves moves = new JobMoves();
    int jobs = 0;
    boolean isCutShort = false;
    Scan due = Scan.of(keys.waitingUntil(clock.millis())).limit(JobMoves.MAX_JOBS);
    try (Stream<Entry> entries = kv.scan(due)) {
      for (Entry entry : (Iterable<Entry>) entries::iterator) {
        String key = entry.keyAsString();
        if (keys.isWaiting(key) && !moves.add(entry, keys.promoted(key))) {
          isCutShort = true;
          break;
        }
        jobs++;
      }
    } catch (UnavailableException e) {
      // The client repeats no scan that has begun, but the jobs that have arrived can be moved.
      if (jobs == 0) {
        throw e;
      }
      isCutShort = true;
    }
    try {
      if (moves.commit(kv) && !isCutShort && jobs < JobMoves.MAX_JOBS) {
        // No due job is left, so the next look can wait for a claim of a promoted job.
        nextLookMillis = NEVER;
      }
    } catch (LimitExceededException e) {
      LOG.debug("The cluster has no space to move due jobs; claiming them where they wait", e);
      pause = Deadline.after(PAUSE);
    }
  }
}
