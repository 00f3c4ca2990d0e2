package io.ratiskv.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.LeaseEndedException;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import io.ratiskv.internal.KeyText;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.recipes.JobClaims.Attempt;
import io.ratiskv.recipes.JobClaims.Claim;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A durable work queue for workers in several processes. A job stays in the queue until a worker
 * finishes it; if the worker crashes, another one receives it. Thread-safe: share one instance
 * among the workers of a process.
 *
 * <pre>{@code
 * try (KvWorkQueue.Job job = queue.take()) {
 *   job.finish(new Transaction().put("invoices/7", write(job.text())));
 * }
 * }</pre>
 *
 * <p>The jobs of one process are delivered in the order of its {@code add} calls; those of
 * different processes are ordered by their clocks. A job that is closed without being finished
 * moves to the end of the queue and is retried with backoff.
 *
 * <p>A delayed or {@linkplain #schedule scheduled} job is due at an instant, in whole milliseconds.
 * It is delivered once the clock of any worker has reached that instant. A delay starts at the
 * call, by the producer's clock, and runs on while the cluster is down.
 *
 * <p>The server examines the jobs in progress for each take, up to 10,000 keys, or about 3,300
 * jobs. Beyond that, an instance scans past them and remembers up to 2,000 free jobs for 3 seconds,
 * so a job that becomes free ahead of those can be that late. It also does so once a scan has
 * passed 5,000 keys, and stops when a scan passes fewer. A take that finds no remembered job needs
 * a new scan, which reads the keys of all jobs in progress. Jobs that are not yet due add no cost.
 *
 * <p>The writes in the transaction that finishes a job take effect exactly once. Other effects,
 * such as sending an email, can happen more than once.
 */
public final class KvWorkQueue {
  /** After this many consecutive crashes a job is requeued, so that it cannot starve other jobs. */
  private static final int CRASHES_IN_PLACE = 2;

  private final KvClient kv;
  private final String name;
  private final Duration ttl;
  private final JobKeys keys;
  private final JobWriter writer;
  private final JobClaims claims;
  private final RetryPolicy retries;
  private final IdleWorkers idle;

  /**
   * Creates a queue. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param ttl how long a crashed worker keeps its job; at least 1 second. Jobs may take longer
   */
  public KvWorkQueue(KvClient kv, String name, Duration ttl) {
    this(requireNonNull(kv, "kv"), name, Recipes.ttl(ttl), JobClock.SYSTEM, RetryPolicy.DEFAULT);
  }

  private KvWorkQueue(KvClient kv, String name, Duration ttl, JobClock clock, RetryPolicy retries) {
    this.kv = kv;
    this.name = name;
    this.ttl = ttl;
    this.keys = new JobKeys(name);
    this.writer = new JobWriter(keys, clock);
    this.claims = new JobClaims(kv, keys, clock, ttl);
    this.retries = retries;
    this.idle = new IdleWorkers(kv, keys, clock, claims, this::claim);
  }

  private KvWorkQueue(KvWorkQueue queue, RetryPolicy retries) {
    this.kv = queue.kv;
    this.name = queue.name;
    this.ttl = queue.ttl;
    this.keys = queue.keys;
    this.writer = queue.writer;
    this.claims = queue.claims;
    this.retries = retries;
    this.idle = new IdleWorkers(kv, keys, writer.clock(), claims, this::claim);
  }

  /**
   * Returns a view of this queue whose workers delay a failed job by {@code first}, and twice as
   * long after each further failure, up to {@code max}. By default the first retry is immediate and
   * later ones are delayed by 100 ms to 1 minute.
   */
  public KvWorkQueue withRetryBackoff(Duration first, Duration max) {
    return new KvWorkQueue(this, retries.withBackoff(first, max));
  }

  /**
   * Returns a view of this queue whose workers atomically move a job to another queue after it has
   * failed {@code maxAttempts} times. By default jobs are retried indefinitely.
   *
   * @param maxAttempts 1 to 65,535; see {@link Job#attempt}
   * @param deadLetterQueue the name of another {@code KvWorkQueue}, where attempts count from 1
   */
  public KvWorkQueue withDeadLetters(int maxAttempts, String deadLetterQueue) {
    if (deadLetterQueue.equals(name)) {
      throw new IllegalArgumentException(
          "the dead-letter queue must differ from the queue itself: " + KeyText.quote(name));
    }
    return new KvWorkQueue(
        this, retries.withDeadLetters(maxAttempts, new JobKeys(deadLetterQueue)));
  }

  /**
   * Returns a view of this queue that uses another clock for delays, backoff and due times, so that
   * a test can advance the time. The next take then receives a job that has become due, unless
   * another one is free. A worker that is already waiting receives it within a second. TTLs and
   * timeouts keep the real time.
   *
   * @param clock thread-safe, and between 1970 and 2286. All producers and workers need the same
   */
  public KvWorkQueue withClock(InstantSource clock) {
    return new KvWorkQueue(kv, name, ttl, new JobClock(requireNonNull(clock, "clock")), retries);
  }

  /** Returns a view of this queue whose jobs are values that the codec converts. */
  public <T> KvTypedQueue<T> typed(Codec<T> codec) {
    return new KvTypedQueue<>(kv, this, requireNonNull(codec, "codec"));
  }

  /**
   * Adds a job at the end of the queue.
   *
   * @param text up to 1 MiB in UTF-8
   * @throws KvException if the cluster is unavailable or rejects the request; its outcome tells
   *     whether the job may have been added
   */
  public void add(String text) {
    add(text, Duration.ZERO);
  }

  /** Adds a job that is not delivered until the delay, of up to 100 years, has elapsed. */
  public void add(String text, Duration delay) {
    var _ = kv.commit(add(new Transaction(), text, delay));
  }

  /**
   * Adds a job to a transaction, so that it is queued if and only if the transaction applies.
   *
   * @throws IllegalStateException after {@link Transaction#otherwise} or a selection, because the
   *     job would depend on neither. To make it depend on one, use {@link #add(Tx, String)}
   */
  public Transaction add(Transaction to, String text) {
    return add(to, text, Duration.ZERO);
  }

  /** Adds a delayed job to a transaction. The delay starts at this call. */
  public Transaction add(Transaction to, String text, Duration delay) {
    return addBytes(to, encode(text), delay);
  }

  /** Adds a job inside {@link KvClient#transact}. It is queued if and only if that commits. */
  public void add(Tx to, String text) {
    add(to, text, Duration.ZERO);
  }

  /** Adds a delayed job inside {@link KvClient#transact}. The delay starts at this call. */
  public void add(Tx to, String text, Duration delay) {
    addBytes(to, encode(text), delay);
  }

  void addBytes(Tx to, byte[] payload, Duration delay) {
    var _ = writer.add(to::put, null, payload, delay, 0);
  }

  Transaction addBytes(Transaction to, byte[] payload, Duration delay) {
    Transaction job = new Transaction();
    var _ = writer.add(job::put, null, payload, delay, 0);
    OperatorCalls.get().markJob(job);
    return to.include(job);
  }

  /**
   * Adds a job that has an ID and is due at an instant, if and only if the transaction commits. It
   * {@linkplain #cancel cancels} any unfinished job with the same ID. The ID lasts until the job is
   * finished, cancelled or a dead letter. Jobs that are due in the same millisecond have no order.
   *
   * @param id any text. The queue stores only its hash
   * @param due from 1970 to 2286; rounded down to a millisecond. A job that is already due precedes
   *     the jobs that were added after that instant
   */
  public void schedule(Tx in, String id, String text, Instant due) {
    scheduleBytes(in, id, encode(text), due);
  }

  void scheduleBytes(Tx in, String id, byte[] payload, Instant due) {
    writer.schedule(in, hash(id), payload, requireNonNull(due, "due"));
  }

  /**
   * Removes the unfinished job with an ID if the transaction commits, and returns whether there is
   * one. A worker that has taken the job is not stopped, but can neither finish nor retry it.
   */
  public boolean cancel(Tx in, String id) {
    return writer.cancel(in, hash(id));
  }

  /**
   * Returns when the next or current attempt of the job with an ID is due. Empty if no unfinished
   * job has the ID.
   */
  public Optional<Instant> due(Tx in, String id) {
    return writer.due(in, hash(id));
  }

  private static byte[] encode(String text) {
    return Codec.strings().encode(requireNonNull(text, "text"));
  }

  private static String hash(String id) {
    return JobKeys.hash(requireNonNull(id, "id"));
  }

  /**
   * Returns the number of unfinished jobs, including those that are delayed or being processed.
   * Scans the keys of all jobs.
   */
  public long size() {
    try (Stream<Entry> all = kv.scan(Scan.of(keys.all()).keysOnly())) {
      return all.map(Entry::keyAsString)
          .filter(key -> keys.isJob(key) || keys.isWaiting(key))
          .count();
    }
  }

  /**
   * Streams the unfinished jobs from one snapshot, with the rules of {@link KvClient#scan(Scan)}.
   * Close the stream. The jobs that workers can take or have taken come first, and then those that
   * wait. Each part is ordered by due time.
   */
  @SuppressWarnings("StreamResourceLeak") // Closing the result closes the scan.
  public Stream<Item> list() {
    return kv.scan(keys.all()).gather(JobListing.items(keys));
  }

  /**
   * Takes the next job, waiting for as long as necessary.
   *
   * @throws KvException if the cluster is unavailable or rejects a request; a job that was claimed
   *     is free again after the TTL at the latest
   */
  public Job take() throws InterruptedException {
    return take(Deadline.never()).orElseThrow();
  }

  /**
   * Takes the next job if one is available within the timeout. Each call to the cluster can take up
   * to the client's timeout in addition.
   *
   * @param timeout zero or negative to take a job only if one is free now
   */
  public Optional<Job> tryTake(Duration timeout) throws InterruptedException {
    return take(Deadline.after(timeout));
  }

  private Optional<Job> take(Deadline deadline) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    try {
      return Optional.ofNullable(idle.take(deadline)).map(claim -> new Job(this, claim));
    } catch (KvInterruptedException e) {
      throw Recipes.interrupted(e);
    }
  }

  /**
   * Claims a job to deliver. Also requeues jobs whose workers crashed and could not requeue them.
   */
  private Attempt claim() {
    while (true) {
      Attempt attempt = claims.attempt();
      Claim claim = attempt.claim();
      if (claim == null) {
        return attempt;
      }
      int failed = attempt(claim) - 1;
      // Without a crash, the last worker has chosen this attempt, even if it exceeds the limit.
      boolean hasCrashed = claim.tries() > 1;
      if (!hasCrashed || (claim.tries() <= CRASHES_IN_PLACE && !retries.isExhausted(failed))) {
        return attempt;
      }
      try (PendingClaim pending = claims.undelivered(claim)) {
        try {
          var _ = kv.commit(retries.requeue(writer, claim, failed));
        } catch (LimitExceededException e) {
          // The store is full. Delivering the job is the only way to make progress.
          pending.keep();
          return attempt;
        }
        pending.keep();
      }
      Recipes.close(claim.lease(), Recipes.CLEANUP);
    }
  }

  private int attempt(Claim claim) {
    return keys.earlierAttempts(claim.key()) + claim.tries();
  }

  /** An unfinished job, as {@link #list} has found it. Immutable. */
  public static final class Item {
    private final Entry job;
    private final Instant due;
    private final int attempts;

    Item(Entry job, Instant due, int attempts) {
      this.job = job;
      this.due = due;
      this.attempts = attempts;
    }

    /** Returns the job's text. */
    public String text() {
      return new String(job.value(), UTF_8);
    }

    <T> T decode(Codec<T> codec) {
      return codec.decode(job.value(), job.keyAsString());
    }

    /** Returns when the job is or was due. Without a delay, that is when it was added. */
    public Instant due() {
      return due;
    }

    /** Returns how many attempts have begun, including one that is in progress. */
    public int attempts() {
      return attempts;
    }

    /** Returns a description without the job's text. */
    @Override
    public String toString() {
      return "Item[due=" + due + ", attempts=" + attempts + "]";
    }
  }

  /** A job that a worker has taken. Any thread may use and close it. */
  public static final class Job implements AutoCloseable {
    private final KvWorkQueue queue;
    private final Claim claim;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile boolean isFinished;

    /** Whether a function of transact has finished the job. It may not have committed. */
    private volatile boolean mayBeFinished;

    /** The key that the last call of {@link #retry} has written; null if there was no call. */
    private volatile @Nullable String retriedAs;

    private Job(KvWorkQueue queue, Claim claim) {
      this.queue = queue;
      this.claim = claim;
    }

    /** Returns the job's text. */
    public String text() {
      return new String(claim.payload(), UTF_8);
    }

    <T> T decode(Codec<T> codec) {
      return codec.decode(claim.payload().clone(), claim.key());
    }

    /**
     * Returns the number of this attempt, starting at 1. Every earlier delivery counts, even if its
     * worker crashed. A take that throws does not count, unless its client is closed or stays
     * disconnected, which the cluster cannot tell from a crash.
     */
    public int attempt() {
      return queue.attempt(claim);
    }

    /** Returns the fencing token, which is greater than those of all earlier attempts. */
    public long token() {
      return claim.token();
    }

    /**
     * Returns whether this worker still has the job; false as soon as another may have it. It does
     * not notice that the job was {@linkplain #cancel cancelled} or replaced.
     */
    public boolean isHeld() {
      return !isClosed.get() && claim.lease().isHeld();
    }

    /** Removes the job from the queue; see {@link #finish(Transaction)}. */
    public boolean finish() {
      return finish(new Transaction());
    }

    /**
     * Atomically removes the job from the queue and applies its effects.
     *
     * @param effects must not cover the keys of this queue with a selection or a range deletion;
     *     this method adds to it
     * @return false if another worker may have the job, it was cancelled, or a condition of {@code
     *     effects} failed
     * @throws KvException if the cluster is unavailable or rejects the request; see its outcome
     * @throws IllegalStateException if the effects use {@link Transaction#otherwise}
     */
    public boolean finish(Transaction effects) {
      boolean applied = queue.kv.commit(claim.remove(effects)).applied();
      if (applied) {
        isFinished = true;
      }
      return applied;
    }

    /**
     * Removes the job from the queue if and only if {@link KvClient#transact} commits. The job must
     * still be closed.
     *
     * @throws LeaseEndedException if the job is already finished or cancelled, or another worker
     *     may have it; the transaction then cannot commit
     */
    public void finish(Tx in) {
      mayBeFinished = true;
      claim.remove(in);
    }

    /**
     * Ends this attempt and adds the next one after a delay, if and only if the transaction
     * commits. The job keeps its ID, and this attempt counts. The job is delivered again even if it
     * has reached the limit of {@link #withDeadLetters}. It must still be closed.
     *
     * @param delay up to 100 years; it starts at this call
     * @throws LeaseEndedException as {@link #finish(Tx)} does
     */
    public void retry(Tx in, Duration delay) {
      JobWriter.check(delay);
      finish(in);
      // The next attempt replaces any that this transaction has added before.
      String hash = queue.keys.hashOf(claim.key());
      String earlier = retriedAs;
      if (hash != null) {
        var _ = queue.writer.cancel(in, hash);
      } else if (earlier != null) {
        in.delete(earlier);
      }
      retriedAs = queue.writer.add(in::put, hash, claim.payload(), delay, attempt());
    }

    /**
     * Releases the job, even on an interrupted thread. Unless it was finished, the attempt has
     * failed, and the job is retried or moved to the dead-letter queue.
     */
    @Override
    public void close() {
      if (!isClosed.compareAndSet(false, true)) {
        return;
      }
      if (mayBeFinished) {
        // Once the lease is closed, the payload is not sent back.
        claim.closeIfRemoved();
      }
      if (isFinished) {
        Recipes.close(claim.lease());
      } else {
        Recipes.commitAndClose(
            queue.retries.requeue(queue.writer, claim, attempt()), claim.lease());
      }
    }
  }
}
