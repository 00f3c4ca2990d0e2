package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import java.time.Duration;
import java.util.Optional;

/**
 * A {@link KvWorkQueue} whose jobs are values of one type. Create it with {@link
 * KvWorkQueue#typed}; ordering, retries and failures are those of that queue. Thread-safe.
 *
 * @param <T> the type of the jobs; up to 1 MiB when encoded
 */
public final class KvTypedQueue<T> {
  private final KvClient kv;
  private final KvWorkQueue queue;
  private final Codec<T> codec;

  KvTypedQueue(KvClient kv, KvWorkQueue queue, Codec<T> codec) {
    this.kv = kv;
    this.queue = queue;
    this.codec = codec;
  }

  /** Adds a job at the end of the queue. */
  public void add(T job) {
    add(job, Duration.ZERO);
  }

  /** Adds a job that is not delivered until the delay has elapsed. */
  public void add(T job, Duration delay) {
    var _ = kv.commit(add(new Transaction(), job, delay));
  }

  /** Adds a job to a transaction; see {@link KvWorkQueue#add(Transaction, String)}. */
  public Transaction add(Transaction to, T job) {
    return add(to, job, Duration.ZERO);
  }

  /** Adds a delayed job to a transaction. The delay starts when the transaction applies. */
  public Transaction add(Transaction to, T job, Duration delay) {
    return queue.addBytes(to, codec.encode(requireNonNull(job, "job")), delay);
  }

  /** Adds a job inside {@link KvClient#transact}. It is queued if and only if that commits. */
  public void add(Tx to, T job) {
    add(to, job, Duration.ZERO);
  }

  /** Adds a delayed job inside {@link KvClient#transact}. The delay starts at the commit. */
  public void add(Tx to, T job, Duration delay) {
    queue.addBytes(to, codec.encode(requireNonNull(job, "job")), delay);
  }

  /** Returns the number of unfinished jobs; see {@link KvWorkQueue#size}. */
  public long size() {
    return queue.size();
  }

  /** Takes the next job, waiting for as long as necessary; see {@link KvWorkQueue#take}. */
  public Job<T> take() throws InterruptedException {
    return new Job<>(queue.take(), codec);
  }

  /** Takes the next job if one is available within the timeout; see {@link KvWorkQueue#tryTake}. */
  public Optional<Job<T>> tryTake(Duration timeout) throws InterruptedException {
    return queue.tryTake(timeout).map(job -> new Job<>(job, codec));
  }

  /**
   * A job that a worker has taken; see {@link KvWorkQueue.Job}.
   *
   * @param <T> the type of its value
   */
  public static final class Job<T> implements AutoCloseable {
    private final KvWorkQueue.Job job;
    private final Codec<T> codec;

    private Job(KvWorkQueue.Job job, Codec<T> codec) {
      this.job = job;
      this.codec = codec;
    }

    /**
     * Decodes and returns the job's value.
     *
     * @throws DecodingException if the codec cannot read it. Closing the job then counts as a
     *     failed attempt, so an unreadable job blocks no others
     */
    public T value() {
      return job.decode(codec);
    }

    /** Returns the number of this attempt, starting at 1. */
    public int attempt() {
      return job.attempt();
    }

    /** Returns the fencing token, which is greater than those of all earlier attempts. */
    public long token() {
      return job.token();
    }

    /** Returns whether this worker still has the job. */
    public boolean isHeld() {
      return job.isHeld();
    }

    /** Removes the job from the queue, and returns false if another worker may have it. */
    public boolean finish() {
      return job.finish();
    }

    /** Atomically removes the job and applies its effects; see {@link KvWorkQueue.Job#finish}. */
    public boolean finish(Transaction effects) {
      return job.finish(effects);
    }

    /** Removes the job if the transaction commits; see {@link KvWorkQueue.Job#finish(Tx)}. */
    public void finish(Tx in) {
      job.finish(in);
    }

    /** Releases the job. Unless it was finished, it is retried or moved to the dead letters. */
    @Override
    public void close() {
      job.close();
    }
  }
}
