package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Scan;
import io.ratiskv.internal.ClientLog;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the delayed jobs of releases up to 0.15.0 into waiting jobs. Such a job looks claimed until
 * a TTL ends, so it is delivered without this class, but every empty take has to pass it.
 * Thread-safe.
 */
final class StoredDelays {
  private static final ClientLog LOG = ClientLog.of(StoredDelays.class);

  /** A shorter delay could end during its move, which would fail the moves of other jobs. */
  private static final Duration MIN_DELAY = Duration.ofMinutes(1);

  private final KvClient kv;
  private final JobKeys keys;
  private final JobClock clock;
  private final AtomicBoolean isMoving = new AtomicBoolean();

  StoredDelays(KvClient kv, JobKeys keys, JobClock clock) {
    this.kv = kv;
    this.keys = keys;
    this.clock = clock;
  }

  /**
   * Returns whether the key that directly follows a job is a delay that is worth a move. A claim
   * would follow the job's counter instead.
   */
  static boolean isLongDelay(String job, Entry next) {
    return next.keyAsString().equals(job + JobKeys.CLAIM)
        && next.expiresAfter().filter(left -> left.compareTo(MIN_DELAY) > 0).isPresent();
  }

  /** Moves the delayed jobs from this one on, unless another worker is doing that. */
  void moveFrom(String job) {
    if (!isMoving.compareAndSet(false, true)) {
      return;
    }
    try {
      String from = job;
      while (from != null) {
        from = movePage(from);
      }
    } catch (KvInterruptedException e) {
      throw e;
    } catch (KvException e) {
      LOG.debug("Could not move the delayed jobs of an earlier release; trying again later", e);
    } finally {
      isMoving.set(false);
    }
  }

  /** Moves the first jobs from a key on, and returns where to continue; null at the end. */
  private @Nullable String movePage(String from) {
    JobMoves moves = new JobMoves();
    Scan page = Scan.of(KeyRange.of(from, keys.prefix() + "~")).limit(2L * JobMoves.MAX_JOBS);
    Entry previous = null;
    long now = 0;
    try (Stream<Entry> entries = kv.scan(page)) {
      for (Entry entry : (Iterable<Entry>) entries::iterator) {
        if (previous == null) {
          // The TTLs are those at the start of the scan, so no job becomes early.
          now = clock.millis();
        } else if (keys.isJob(previous.keyAsString())
            && isLongDelay(previous.keyAsString(), entry)) {
          long due = now + entry.expiresAfter().orElseThrow().toMillis();
          if (!moves.add(previous, keys.postponed(previous.keyAsString(), due))) {
            break;
          }
          moves.deleteDelay(entry);
        }
        previous = entry;
      }
    }
    var _ = moves.commit(kv);
    return previous == null || previous.keyAsString().compareTo(from) <= 0
        ? null
        : previous.keyAsString();
  }
}
