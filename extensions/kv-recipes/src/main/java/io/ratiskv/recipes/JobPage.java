package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A consistent snapshot of consecutive jobs of a queue. A queue is read in pages because the client
 * retries a page if the leader stops, whereas one long scan fails.
 *
 * @param end the key after which the next page starts
 * @param isLast whether the page reaches the end of the queue
 * @param version the highest version in the page; every later write has a higher one
 */
record JobPage(List<Item> items, String end, boolean isLast, long version) {
  static final int MAX_KEYS = 2_048;

  enum State {
    FREE(1),
    DELAYED(2),
    CLAIMED(3),

    /** A key of the application that has the queue's prefix. */
    FOREIGN(1);

    /** How many keys an item in this state has. */
    final int keys;

    State(int keys) {
      this.keys = keys;
    }
  }

  record Item(String key, long version, State state) {}

  /** Reads up to {@code size} keys that follow {@code after}, which is empty for the first page. */
  static JobPage read(KvClient kv, JobKeys keys, String after, int size) {
    List<Entry> entries;
    try (Stream<Entry> scan = kv.scan(Scan.of(keys.range()).keysOnly().after(after).limit(size))) {
      entries = scan.toList();
    }
    List<Item> items = new ArrayList<>();
    String job = "";
    int jobIndex = 0;
    String last = after;
    String beforeJob = after;
    long version = 0;
    for (Entry entry : entries) {
      String key = entry.keyAsString();
      if (!key.endsWith(JobKeys.CLAIM)) {
        boolean isJob = keys.isJob(key);
        if (isJob) {
          job = key;
          jobIndex = items.size();
          beforeJob = last;
        }
        items.add(new Item(key, entry.version(), isJob ? State.FREE : State.FOREIGN));
      } else if (key.equals(job + JobKeys.CLAIM)) {
        // A worker's claim follows the claim counter. A delay has no counter.
        State state = last.equals(job) ? State.DELAYED : State.CLAIMED;
        items.set(jobIndex, new Item(job, items.get(jobIndex).version(), state));
      }
      last = key;
      version = Math.max(version, entry.version());
    }
    boolean isLast = entries.size() < size;
    if (!isLast && !beforeJob.equals(after) && last.startsWith(job)) {
      // The last job's claim may follow this page, so the next page starts with that job.
      return new JobPage(items.subList(0, jobIndex), beforeJob, false, version);
    }
    return new JobPage(items, last, isLast, version);
  }
}
