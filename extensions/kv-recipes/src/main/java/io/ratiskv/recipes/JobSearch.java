package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.client.UnavailableException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The first free jobs in one snapshot of a queue. Not thread-safe. */
final class JobSearch {
  /** The most keys that an area has before its job. */
  private static final int NEARBY_KEYS = 384;

  /**
   * A part of the queue in which a selector is cheap.
   *
   * @param job the key of a job that was free
   * @param prefix a proper prefix of that key
   */
  record Area(String job, String prefix) {}

  private final JobKeys keys;
  private final Deque<Area> free = new ArrayDeque<>();
  private final Deque<String> nearby = new ArrayDeque<>();

  /** The last job that was read, while its claim may still follow. */
  private @Nullable Area candidate;

  private long version;
  private int keysPassed;
  private @Nullable String firstStoredDelay;

  private JobSearch(JobKeys keys) {
    this.keys = keys;
  }

  /** Scans a queue from its start, until it has found {@code maxJobs} free jobs. */
  static JobSearch run(KvClient kv, JobKeys keys, int maxJobs) {
    JobSearch search = new JobSearch(keys);
    try {
      return search.scan(kv, maxJobs);
    } catch (UnavailableException e) {
      if (search.version == 0) {
        throw e;
      }
      // The client repeats no scan that has begun.
      return new JobSearch(keys).scan(kv, maxJobs);
    }
  }

  /** Returns an area for each free job, in key order. */
  List<Area> free() {
    return List.copyOf(free);
  }

  /** Returns the highest version that was read. Every later write has a higher one. */
  long version() {
    return version;
  }

  /** Returns the number of keys before the first free job, or of all keys if there is none. */
  int keysPassed() {
    return keysPassed;
  }

  /** Returns the first job that {@link StoredDelays} would move; null if none was read. */
  @Nullable String firstStoredDelay() {
    return firstStoredDelay;
  }

  private JobSearch scan(KvClient kv, int maxJobs) {
    try (Stream<Entry> scan = kv.scan(Scan.of(keys.range()).keysOnly())) {
      Iterator<Entry> entries = scan.iterator();
      while (free.size() < maxJobs && entries.hasNext()) {
        read(entries.next());
      }
    }
    if (candidate != null && free.size() < maxJobs) {
      free.add(candidate);
    }
    return this;
  }

  private void read(Entry entry) {
    String key = entry.keyAsString();
    if (candidate != null && !key.startsWith(candidate.job())) {
      free.add(candidate);
      candidate = null;
    } else if (candidate != null && key.equals(candidate.job() + JobKeys.CLAIM)) {
      if (firstStoredDelay == null && StoredDelays.isLongDelay(nearby.getLast(), entry)) {
        firstStoredDelay = candidate.job();
      }
      candidate = null;
    }
    if (keys.isJob(key)) {
      candidate = areaOf(key);
    }
    version = Math.max(version, entry.version());
    keysPassed += free.isEmpty() ? 1 : 0;
    nearby.add(key);
    if (nearby.size() > NEARBY_KEYS) {
      nearby.removeFirst();
    }
  }

  /** Returns the area of a job's shortest prefix that only nearby keys have. */
  private Area areaOf(String job) {
    String distant = nearby.size() < NEARBY_KEYS ? "" : nearby.getFirst();
    int length = Arrays.mismatch(job.toCharArray(), distant.toCharArray()) + 1;
    return new Area(
        job, job.substring(0, Math.clamp(length, keys.prefix().length(), job.length() - 1)));
  }
}
