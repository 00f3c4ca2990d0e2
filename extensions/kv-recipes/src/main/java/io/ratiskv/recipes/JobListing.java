package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.recipes.KvWorkQueue.Item;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Gatherer;
import java.util.stream.Gatherer.Downstream;
import org.jspecify.annotations.Nullable;

/** Turns the entries of a queue, in key order, into one item for each job. Not thread-safe. */
final class JobListing {
  private final JobKeys keys;

  /** The last job that was read, while its counter may still follow. */
  private @Nullable Entry job;

  /** The claim counters by key. That of a waiting job is read long before the job. */
  private final Map<String, Entry> counters = new HashMap<>();

  private JobListing(JobKeys keys) {
    this.keys = keys;
  }

  static Gatherer<Entry, ?, Item> items(JobKeys keys) {
    return Gatherer.<Entry, JobListing, Item>ofSequential(
        () -> new JobListing(keys), JobListing::read, JobListing::flush);
  }

  private boolean read(Entry entry, Downstream<? super Item> items) {
    String key = entry.keyAsString();
    if (keys.isJob(key) || keys.isWaiting(key)) {
      flush(items);
      job = entry;
    } else if (key.endsWith(JobKeys.TRIES)) {
      counters.put(key, entry);
    }
    return !items.isRejecting();
  }

  private void flush(Downstream<? super Item> items) {
    if (job != null) {
      String key = job.keyAsString();
      Entry counter = counters.remove(keys.promoted(key) + JobKeys.TRIES);
      int tries = counter == null ? 0 : JobClaims.tries(Long.parseLong(counter.valueAsString()));
      Instant due = Instant.ofEpochMilli(keys.dueMillis(key));
      var _ = items.push(new Item(job, due, keys.earlierAttempts(key) + tries));
    }
  }
}
