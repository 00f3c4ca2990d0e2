package io.ratiskv.statemachine.core.map;

import java.util.Comparator;

/**
 * A scheduled deletion: of a key, or of a lease with all its keys. Ordered by deadline.
 *
 * @param deadlineMillis the deadline in cluster time; 0 for a leased key, which is deleted with its
 *     lease
 * @param lease the lease id; 0 for a key with a TTL
 * @param key the key; empty for the lease itself
 */
public record Expiry(long deadlineMillis, long lease, Bytes key) implements Comparable<Expiry> {
  private static final Comparator<Expiry> ORDER =
      Comparator.comparingLong(Expiry::deadlineMillis)
          .thenComparing(Expiry::lease, Long::compareUnsigned)
          .thenComparing(Expiry::key);

  @Override
  public int compareTo(Expiry other) {
    return ORDER.compare(this, other);
  }
}
