package io.ratiskv.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.Tx;
import io.ratiskv.recipes.JobClock.Stamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Adds the jobs of one queue to transactions, and finds and removes them by ID. Thread-safe. */
record JobWriter(JobKeys keys, JobClock clock) {
  private static final Duration MIN_DELAY = Duration.ofMillis(1);

  /** Throws if a delay is too long. Any delay below a millisecond counts as none. */
  static void check(Duration delay) {
    if (delay.compareTo(MIN_DELAY) >= 0) {
      var _ = Expiry.after(delay);
    }
  }

  /**
   * Adds a job, and returns its key.
   *
   * @param put the method of the transaction
   * @param hash that of the job's ID, which no other job may have; null for none
   * @param attempts how often the job has already been attempted
   */
  String add(
      BiConsumer<String, byte[]> put,
      @Nullable String hash,
      byte[] payload,
      Duration delay,
      int attempts) {
    check(delay);
    boolean isDue = delay.compareTo(MIN_DELAY) < 0;
    Stamp stamp = isDue ? clock.next() : clock.after(delay);
    String job =
        hash == null
            ? JobKeys.job(stamp.millis(), stamp.sequence(), attempts)
            : JobKeys.job(stamp.millis(), hash, attempts);
    return write(put, job, isDue, payload);
  }

  /** Adds a job with an ID, instead of any job that has this ID. */
  void schedule(Tx in, String hash, byte[] payload, Instant due) {
    long millis = JobClock.toMillis(due, "due");
    var _ = cancel(in, hash);
    var _ = write(in::put, JobKeys.job(millis, hash, 0), clock.isDue(millis), payload);
  }

  private String write(BiConsumer<String, byte[]> put, String job, boolean isDue, byte[] payload) {
    String key = isDue ? keys.dueKey(job) : keys.waitingKey(job);
    put.accept(key, payload);
    String hash = keys.hashOf(key);
    if (hash != null) {
      put.accept(keys.idKey(hash), job.getBytes(UTF_8));
    }
    return key;
  }

  /**
   * Removes the job with an ID, and returns whether there was one. It deletes the keys of every
   * state without reading them, so that neither a promotion nor a claim is a conflict.
   */
  boolean cancel(Tx in, String hash) {
    Optional<String> found = find(in, hash);
    found.ifPresent(job -> {
      in.delete(keys.waitingKey(job));
      keys.keysOf(keys.dueKey(job)).forEach(in::delete);
    });
    return found.isPresent();
  }

  Optional<Instant> due(Tx in, String hash) {
    return find(in, hash).map(job -> Instant.ofEpochMilli(keys.dueMillis(keys.dueKey(job))));
  }

  private Optional<String> find(Tx in, String hash) {
    return Optional.of(in.get(keys.idKey(hash)))
        .filter(GetResult::found)
        .map(GetResult::valueAsString);
  }
}
