package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.client.Watch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue of jobs for workers in several processes. A job stays in the queue until a worker has
 * finished it; if the worker dies before that, another one gets it. They are handed out about in
 * the order in which they were added, by the clocks of those who did. Thread-safe.
 *
 * <pre>{@code
 * try (KvWorkQueue.Job job = queue.take()) {
 *   job.finish(new Transaction().put("invoices/7", write(job.text())));
 * }
 * }</pre>
 *
 * <p>What a job changes in this cluster takes effect once, if it is in the transaction that
 * finishes the job. Anything else, such as a mail, may be done twice: by a worker that was paused
 * for longer than the time to live, and by the next one.
 */
public final class KvWorkQueue {
  private static final String WORKER = "/worker";

  /** So many free jobs a worker looks at; others may be quicker with the first. */
  private static final int CHOICE = 16;

  private final KvClient kv;
  private final String jobs;
  private final Duration ttl;

  /**
   * @param name the same for all; not empty, without {@code #}, and not that of another recipe
   * @param ttl how long the job of a worker that died stays with it; at least a second. A job
   *     itself may take longer
   */
  public KvWorkQueue(KvClient kv, String name, Duration ttl) {
    this.kv = requireNonNull(kv, "kv");
    this.jobs = Recipes.prefix(name);
    this.ttl = Recipes.ttl(ttl);
  }

  /**
   * Adds a job behind all others.
   *
   * @param text what is to be done; up to 1 MiB
   * @throws KvException if the cluster doesn't answer, or refuses; its outcome says whether the job
   *     may be in the queue nevertheless
   */
  public void add(String text) {
    kv.put(newKey(), text);
  }

  /**
   * Has a transaction add a job: it is in the queue if, and only if, the transaction takes effect.
   */
  public Transaction add(Transaction to, String text) {
    return to.put(newKey(), text);
  }

  /**
   * Keys are sorted as text, hence the zeros. A number from the cluster would be a write of its
   * own, and its failure couldn't say what became of the job.
   */
  private String newKey() {
    return jobs
        + String.format(Locale.ROOT, "%019d-%s", System.currentTimeMillis(), UUID.randomUUID());
  }

  /**
   * Takes a job, and waits for one as long as it takes.
   *
   * @throws KvException if the cluster doesn't answer, or refuses; a job that was taken is free
   *     again after the time to live at the latest
   */
  public Job take() throws InterruptedException {
    return tryTake(Recipes.FOREVER).orElseThrow();
  }

  /**
   * As {@link #take}, but waits for some time.
   *
   * @param timeout zero: takes a job only if there is one
   */
  public Optional<Job> tryTake(Duration timeout) throws InterruptedException {
    long deadline = Recipes.deadline(timeout);
    try {
      Optional<Job> job = takeNow();
      while (job.isEmpty() && deadline - System.nanoTime() > 0) {
        News news = new News();
        Watch watch = kv.watchChanges(KeyRange.prefix(jobs), "", news);
        try {
          while (job.isEmpty() && news.await(deadline - System.nanoTime())) {
            job = takeNow();
          }
        } finally {
          watch.close();
        }
      }
      return job;
    } catch (KvInterruptedException e) {
      throw Recipes.interrupted(e);
    }
  }

  private Optional<Job> takeNow() {
    for (List<String> free = free(); !free.isEmpty(); free = free()) {
      Lease lease = kv.lease(ttl);
      boolean isTaken = false;
      try {
        for (String key : free) {
          TransactionResult taken =
              kv.commit(
                  new Transaction()
                      .when(key, If.exists())
                      .when(key + WORKER, If.absent())
                      .get(key)
                      .put(key + WORKER, "", lease));
          isTaken = taken.applied();
          if (isTaken) {
            return Optional.of(new Job(kv, key, taken, lease));
          }
        }
      } finally {
        if (!isTaken) {
          Recipes.end(lease);
        }
      }
    }
    return Optional.empty();
  }

  /** The first jobs that nobody has. */
  private List<String> free() {
    List<String> free = new ArrayList<>();
    try (Stream<Entry> all = kv.scan(Scan.of(KeyRange.prefix(jobs)).keysOnly())) {
      Iterator<Entry> entries = all.iterator();
      while (free.size() < CHOICE && entries.hasNext()) {
        String key = entries.next().keyAsString();
        if (!key.endsWith(WORKER)) {
          free.add(key);
        } else {
          // It follows its job.
          free.remove(key.substring(0, key.length() - WORKER.length()));
        }
      }
    }
    if (free.size() > 2) {
      // Workers that look at the same time try the first, and then different ones.
      Collections.shuffle(free.subList(1, free.size()));
    }
    return free;
  }

  /** A job that somebody has taken. Any thread may use and close it. */
  public static final class Job implements AutoCloseable {
    private final KvClient kv;
    private final String key;
    private final TransactionResult taken;
    private final Lease lease;

    private Job(KvClient kv, String key, TransactionResult taken, Lease lease) {
      this.kv = kv;
      this.key = key;
      this.taken = taken;
      this.lease = lease;
    }

    /** What is to be done. */
    public String text() {
      return taken.value(0).valueAsString();
    }

    /** The fencing token: greater than those of all earlier workers that had the job. */
    public long token() {
      return taken.version();
    }

    /** Whether the job is still this worker's. False as soon as another one may have it. */
    public boolean isHeld() {
      return lease.isHeld();
    }

    /** As {@link #finish(Transaction)}, if the job changes nothing in the cluster. */
    public boolean finish() {
      return finish(new Transaction());
    }

    /**
     * Takes the job from the queue together with what it changes, or does neither.
     *
     * @param effects without {@link Transaction#otherwise}; this adds to it
     * @return false if another worker may have the job, or one of the transaction's own conditions
     *     didn't hold
     * @throws KvException if the cluster doesn't answer, or refuses; see its outcome
     */
    public boolean finish(Transaction effects) {
      return kv.commit(
              effects.when(key + WORKER, If.version(token())).delete(key + WORKER).delete(key))
          .applied();
    }

    /** Gives the job back to the queue, unless it is finished. */
    @Override
    public void close() {
      Recipes.end(lease);
    }
  }

  /** Says when there may be a free job. */
  private static final class News implements BackgroundWatchListener {
    private final Semaphore news = new Semaphore(0);
    private volatile boolean hasBegun;
    private volatile @Nullable KvException end;

    /** False if there are none in time, or if the watch has ended: another one tells why. */
    boolean await(long nanos) throws InterruptedException {
      boolean isThere = news.tryAcquire(nanos, TimeUnit.NANOSECONDS);
      news.drainPermits();
      KvException why = end;
      if (why != null && !hasBegun) {
        why.fillInStackTrace();
        throw why;
      }
      return isThere && why == null;
    }

    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> changes) {}

    /** Also called once the watch has begun: what came before that wasn't told. */
    @Override
    public void reached(long version) {
      hasBegun = true;
      news.release();
    }

    @Override
    public void ended(KvException why) {
      end = why;
      news.release();
    }
  }
}
