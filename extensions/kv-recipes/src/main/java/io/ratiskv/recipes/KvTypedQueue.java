package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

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

  /** Adds a delayed job to a transaction. The delay starts at this call. */
  public Transaction add(Transaction to, T job, Duration delay) {
    return queue.addBytes(to, codec.encode(requireNonNull(job, "job")), delay);
  }

  /** Adds a job inside {@link KvClient#transact}. It is queued if and only if that commits. */
  public void add(Tx to, T job) {
    add(to, job, Duration.ZERO);
  }

  /** Adds a delayed job inside {@link KvClient#transact}. The delay starts at this call. */
  public void add(Tx to, T job, Duration delay) {
    queue.addBytes(to, codec.encode(requireNonNull(job, "job")), delay);
  }

  /** Adds or replaces the job with an ID; see {@link KvWorkQueue#schedule}. */
  public void schedule(Tx in, String id, T job, Instant due) {
    queue.scheduleBytes(in, id, codec.encode(requireNonNull(job, "job")), due);
  }

  /**
   * Removes the job with an ID, and returns whether there is one; see {@link KvWorkQueue#cancel}.
   */
  public boolean cancel(Tx in, String id) {
    return queue.cancel(in, id);
  }

  /** Returns when the job with an ID is due; see {@link KvWorkQueue#due}. */
  public Optional<Instant> due(Tx in, String id) {
    return queue.due(in, id);
  }

  /** Streams the unfinished jobs. Close the stream; see {@link KvWorkQueue#list}. */
  public Stream<Item<T>> list() {
    return queue.list().map(item -> new Item<>(item, codec));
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
   * An unfinished job, as {@link #list} has found it. Immutable.
   *
   * @param <T> the type of its value
   */
  public static final class Item<T> {
    private final KvWorkQueue.Item item;
    private final Codec<T> codec;

    private Item(KvWorkQueue.Item item, Codec<T> codec) {
      this.item = item;
      this.codec = codec;
    }

    /**
     * Decodes and returns the job's value.
     *
     * @throws DecodingException if the codec cannot read it. The listing can continue
     */
    public T value() {
      return item.decode(codec);
    }

    /** Returns when the job is or was due. Without a delay, that is when it was added. */
    public Instant due() {
      return item.due();
    }

    /** Returns how many attempts have begun, including one that is in progress. */
    public int attempts() {
      return item.attempts();
    }

    /** Returns a description without the job's value. */
    @Override
    public String toString() {
      return item.toString();
    }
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
     *     failed attempt, so an unreadable job blocks no others. To leave it to a newer worker,
     *     call {@link #retry}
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

    /**
     * Delays the job's next attempt if the transaction commits; see {@link KvWorkQueue.Job#retry}.
     */
    public void retry(Tx in, Duration delay) {
      job.retry(in, delay);
    }

    /** Releases the job. Unless it was finished, it is retried or moved to the dead letters. */
    @Override
    public void close() {
      job.close();
    }
  }
}
