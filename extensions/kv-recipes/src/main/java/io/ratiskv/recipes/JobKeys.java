package io.ratiskv.recipes;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KeySelector;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one work queue.
 *
 * <pre>
 * NAME#-id/HASH      the JOB that has an ID with this hash
 * NAME#000000JOB     a job that is due; its value is the payload
 * …/tries/worker     how often the job was claimed under this key
 * …/worker           a worker's leased claim, or up to 0.15.0 also a delay with a TTL
 * NAME#00000wJOB     a waiting job; its value is the payload
 *
 * JOB without an ID  TIME-SEQUENCE-ATTEMPTS-8000-RANDOM-RANDOM
 * JOB with an ID     TIME-HASH-ATTEMPTS-8000-HASH+HASH
 * </pre>
 *
 * <p>TIME is when the job is due, in 13 digits of milliseconds since 1970. The other parts have 8,
 * 4, 4, 4 and 12 hexadecimal digits. Stored jobs of releases up to 0.2.0 have a random UUID there.
 * HASH is the first 96 bits of the SHA-256 of the ID in UTF-8.
 *
 * <p>Both keys of a job have the same length, so a job can become due in a full store. A job that
 * is claimed while it waits has the same claim and counter as after its move. The key of an ID
 * sorts first, so that an import writes it before a worker can finish its job. Workers of 0.15.0
 * would lose the ID in a retry, and the {@code +} hides the job from them.
 */
final class JobKeys {
  static final String CLAIM = "/worker";
  static final String TRIES = "/tries/worker";

  /** The last TIME, in the year 2286. */
  static final long MAX_MILLIS = 9_999_999_999_999L;

  /** A JOB, as the pattern of a selector. */
  private static final String JOB = "?????????????-????????-????-????-?????????????????";

  private static final Pattern COUNTED_ATTEMPTS = Pattern.compile("[0-9a-f]{4}-8.*");
  private static final int TIME_DIGITS = 13;
  private static final int ATTEMPTS_OFFSET = 23;
  private static final int ID_MARK_OFFSET = 37;
  private static final int HASH_BYTES = 12;
  private static final int MAX_ATTEMPTS = 0xffff;
  private static final HexFormat HEX = HexFormat.of();
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String prefix;
  private final String waitingPrefix;
  private final String idPrefix;

  JobKeys(String name) {
    // Few application keys continue with these zeros.
    this.prefix = Recipes.prefix(name) + "000000";
    this.waitingPrefix = Recipes.prefix(name) + "00000w";
    this.idPrefix = Recipes.prefix(name) + "-id/";
  }

  /** Returns the prefix of the jobs that are due. */
  String prefix() {
    return prefix;
  }

  /** Returns the range of the jobs that are due. */
  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  /** Returns the range of the jobs that wait until this time at the latest. */
  KeyRange waitingUntil(long millis) {
    return KeyRange.of(waitingPrefix, waitingPrefix + time(millis) + "~");
  }

  /** Returns the range of the jobs that are due, followed by the waiting ones. */
  KeyRange all() {
    return KeyRange.of(prefix, waitingPrefix + "~");
  }

  /**
   * Selects the first job that is due and not claimed.
   *
   * @param area {@link #prefix}, or a longer proper prefix of a job's key
   */
  KeySelector firstFree(String area) {
    String rest = JOB.substring(area.length() - prefix.length());
    return KeySelector.prefix(area).matching(rest).unlessMarked(CLAIM);
  }

  /** Selects the first key among the waiting jobs. */
  KeySelector firstWaiting() {
    return KeySelector.prefix(waitingPrefix);
  }

  /** Returns whether this is the key of a job that is due. */
  boolean isJob(String key) {
    return Recipes.matches(key, prefix, JOB);
  }

  boolean isWaiting(String key) {
    return Recipes.matches(key, waitingPrefix, JOB)
        && jobOf(key).chars().limit(TIME_DIGITS).allMatch(digit -> digit >= '0' && digit <= '9');
  }

  /** Returns the key of a JOB once it is due. */
  String dueKey(String job) {
    return prefix + job;
  }

  /** Returns the key of a JOB while it waits. */
  String waitingKey(String job) {
    return waitingPrefix + job;
  }

  /** Returns the key whose value is the JOB with an ID. */
  String idKey(String hash) {
    return idPrefix + hash;
  }

  /** Returns the JOB in either of its keys. */
  String jobOf(String key) {
    return key.substring(prefix.length());
  }

  /** Returns all keys that belong to a job that is due. */
  List<String> keysOf(String key) {
    String hash = hashOf(key);
    return hash == null
        ? List.of(key + CLAIM, key + TRIES, key)
        : List.of(key + CLAIM, key + TRIES, key, idKey(hash));
  }

  long dueMillis(String key) {
    return Long.parseLong(jobOf(key).substring(0, TIME_DIGITS));
  }

  /** Returns the number of attempts made before the job was requeued under this key. */
  int earlierAttempts(String key) {
    String rest = jobOf(key).substring(ATTEMPTS_OFFSET);
    return COUNTED_ATTEMPTS.matcher(rest).matches() ? HexFormat.fromHexDigits(rest, 0, 4) : 0;
  }

  /** Returns the hash of a job's ID; null if it has none. */
  @Nullable String hashOf(String key) {
    String job = jobOf(key);
    return job.charAt(ID_MARK_OFFSET) == '+'
        ? job.substring(TIME_DIGITS + 1, ATTEMPTS_OFFSET - 1)
            + job.substring(ID_MARK_OFFSET - 4, ID_MARK_OFFSET)
            + job.substring(ID_MARK_OFFSET + 1)
        : null;
  }

  /** Returns the key that a job has once it is due, given either of its keys. */
  String promoted(String key) {
    return dueKey(jobOf(key));
  }

  /** Returns the key under which a job waits until another time. */
  String postponed(String key, long dueMillis) {
    return waitingKey(time(dueMillis) + jobOf(key).substring(TIME_DIGITS));
  }

  static String hash(String id) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(Codec.strings().encode(id));
      return HEX.formatHex(digest, 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java platform has SHA-256", e);
    }
  }

  /** Returns a new JOB without an ID. */
  static String job(long dueMillis, int sequence, int attempts) {
    return job(
        dueMillis, HEX.toHexDigits(sequence) + HEX.toHexDigits(RANDOM.nextLong()), '-', attempts);
  }

  /** Returns the JOB for an ID. */
  static String job(long dueMillis, String hash, int attempts) {
    return job(dueMillis, hash, '+', attempts);
  }

  private static String job(long dueMillis, String digits, char mark, int attempts) {
    return String.format(
        Locale.ROOT,
        "%s-%s-%04x-8000-%s%c%s",
        time(dueMillis),
        digits.substring(0, 8),
        Math.min(attempts, MAX_ATTEMPTS),
        digits.substring(8, 12),
        mark,
        digits.substring(12));
  }

  private static String time(long millis) {
    return String.format(Locale.ROOT, "%013d", millis);
  }
}
