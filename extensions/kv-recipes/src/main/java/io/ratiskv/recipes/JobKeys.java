package io.ratiskv.recipes;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KeySelector;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The keys of one work queue.
 *
 * <pre>
 * NAME#TIME-SEQUENCE-ATTEMPTS-8RANDOM   the job; its value is the payload
 * …/worker                              a worker's leased claim, or a delay with a TTL
 * …/tries/worker                        how often the job was claimed under this key
 * </pre>
 *
 * <p>TIME is when the job is due, in 19 digits of milliseconds, and the rest has the form of a
 * UUID. Stored jobs of releases up to 0.2.0 have a random UUID there. Every key under the prefix
 * that does not end in {@code /worker} is a job, so all other keys must have that ending.
 */
final class JobKeys {
  static final String CLAIM = "/worker";
  static final String TRIES = "/tries/worker";

  /** Every TIME until the year 2286 starts with these zeros, and few application keys do. */
  private static final String ZEROS = "000000";

  private static final String PATTERN = "?????????????-" + Recipes.UUID_PATTERN;
  private static final int ATTEMPTS_OFFSET = 23;
  private static final int MAX_ATTEMPTS = 0xffff;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The last timestamp. Shared by all queues, so that keys ascend even if the clock steps back. */
  private static long lastMillis;

  private static int sequence;

  private final String prefix;

  JobKeys(String name) {
    this.prefix = Recipes.prefix(name) + ZEROS;
  }

  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  String prefix() {
    return prefix;
  }

  /**
   * Selects the first job that is neither claimed nor delayed.
   *
   * @param area {@link #prefix}, or a longer proper prefix of a job's key
   */
  KeySelector firstFree(String area) {
    String rest = PATTERN.substring(area.length() - prefix.length());
    return KeySelector.prefix(area).matching(rest).unlessMarked(CLAIM);
  }

  /** Returns the later of two keys. */
  static String later(String one, String other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  boolean isJob(String key) {
    return Recipes.matches(key, prefix, PATTERN);
  }

  /**
   * Adds a job to a transaction.
   *
   * @param attempts how often it has already been attempted
   */
  Transaction add(Transaction to, byte[] payload, Duration delay, int attempts) {
    add(delay, attempts, key -> to.put(key, payload), (claim, due) -> to.put(claim, "", due));
    return to;
  }

  void add(Tx to, byte[] payload, Duration delay) {
    add(delay, 0, key -> to.put(key, payload), (claim, due) -> to.put(claim, "", due));
  }

  private void add(
      Duration delay, int attempts, Consumer<String> putJob, BiConsumer<String, Expiry> putDelay) {
    if (delay.compareTo(Duration.ofMillis(1)) < 0) {
      putJob.accept(prefix + nextName(0, attempts));
      return;
    }
    // The cluster's clock ends the delay; the time in the key only orders the jobs.
    Expiry due = Expiry.after(delay);
    String key = prefix + nextName(delay.toMillis(), attempts);
    putJob.accept(key);
    putDelay.accept(key + CLAIM, due);
  }

  private static synchronized String nextName(long delayMillis, int attempts) {
    long now = System.currentTimeMillis();
    sequence = now > lastMillis ? 0 : sequence + 1;
    lastMillis = Math.max(now, lastMillis);
    long random = RANDOM.nextLong();
    return String.format(
        Locale.ROOT,
        "%013d-%08x-%04x-8000-%04x-%012x",
        lastMillis + delayMillis,
        sequence,
        Math.min(attempts, MAX_ATTEMPTS),
        random >>> 48,
        random & 0xffff_ffff_ffffL);
  }

  /** Returns the number of attempts made before the job was requeued under this key. */
  int earlierAttempts(String job) {
    String rest = job.substring(prefix.length() + ATTEMPTS_OFFSET);
    return rest.matches("[0-9a-f]{4}-8.*") ? Integer.parseInt(rest.substring(0, 4), 16) : 0;
  }

  /** Returns a key that follows the jobs that are due by the local clock, and precedes the rest. */
  String endOfPresent() {
    return prefix + String.format(Locale.ROOT, "%013d~", now());
  }

  private static synchronized long now() {
    return Math.max(lastMillis, System.currentTimeMillis());
  }
}
