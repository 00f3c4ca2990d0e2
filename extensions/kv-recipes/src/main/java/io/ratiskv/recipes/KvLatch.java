package io.ratiskv.recipes;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Transaction;
import io.ratiskv.internal.KeyText;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * A distributed countdown latch: processes wait until a number of tasks are done. A latch cannot be
 * reset; use a new name for each use. Thread-safe.
 */
public final class KvLatch {
  private final KvClient kv;
  private final String key;
  private final Expiry expiry;

  /**
   * Creates a latch. Does not contact the cluster.
   *
   * @param name not empty, without {@code #}, and not the name of another recipe
   * @param ttl when the latch expires, counted from {@link #trySetCount}; longer than any task or
   *     wait takes
   */
  public KvLatch(KvClient kv, String name, Duration ttl) {
    this.kv = requireNonNull(kv, "kv");
    this.key = Recipes.prefix(name) + "count";
    this.expiry = Expiry.after(ttl);
  }

  /**
   * Sets the count unless it is already set. Every process may call this method.
   *
   * @param count at least 1
   * @return false if the count was already set
   * @throws KvException if the cluster is unavailable or rejects the request
   */
  public boolean trySetCount(long count) {
    if (count < 1) {
      throw new IllegalArgumentException("count must be at least 1, got " + count);
    }
    return kv.put(key, Long.toString(count), expiry, If.absent()).applied();
  }

  /**
   * Decrements the count, exactly once even if the request is resent. If this fails with an unknown
   * outcome, {@link KvClient#resolve} reports whether it took effect.
   *
   * @throws IllegalStateException if the count is not set, or the latch has expired
   * @throws KvException if the cluster is unavailable or rejects the request
   */
  public void countDown() {
    if (!kv.commit(new Transaction().when(key, If.exists()).increment(key, -1)).applied()) {
      throw new IllegalStateException(
          "latch " + KeyText.of(key) + " has no count or has expired; call trySetCount first");
    }
  }

  /**
   * Waits until the count has been set and has reached zero.
   *
   * @return false if the timeout elapsed first
   * @throws KvException if the cluster is unavailable or rejects the request
   */
  public boolean await(Duration timeout) throws InterruptedException {
    Deadline deadline = Deadline.after(timeout);
    // The count can drop below zero.
    Predicate<Entry> isDone = count -> count.valueAsString().matches("0|-.*");
    Entry last =
        Recipes.await(
            kv,
            KeyRange.of(key, key + "\0"),
            counts -> counts.stream().filter(isDone).findAny().orElse(null),
            deadline);
    return last != null;
  }
}
