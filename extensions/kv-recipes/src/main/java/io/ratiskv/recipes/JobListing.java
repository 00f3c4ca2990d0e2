package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.recipes.KvWorkQueue.Item;
import java.time.Instant;
import java.util.stream.Gatherer;
import java.util.stream.Gatherer.Downstream;
import org.jspecify.annotations.Nullable;

/** Turns the entries of a queue, in key order, into one item for each job. Not thread-safe. */
final class JobListing {
  private final JobKeys keys;

  /** The last job that was read, while its counter may still follow. */
  private @Nullable Entry job;

  private int tries;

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
      tries = 0;
    } else if (job != null && key.equals(job.keyAsString() + JobKeys.TRIES)) {
      tries = JobClaims.tries(Long.parseLong(entry.valueAsString()));
    }
    return !items.isRejecting();
  }

  private void flush(Downstream<? super Item> items) {
    if (job != null) {
      String key = job.keyAsString();
      Instant due = Instant.ofEpochMilli(keys.dueMillis(key));
      var _ = items.push(new Item(job, due, keys.earlierAttempts(key) + tries));
    }
  }
}
