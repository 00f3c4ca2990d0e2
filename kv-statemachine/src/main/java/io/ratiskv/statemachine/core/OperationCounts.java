package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Operation;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * Counts executed operations by kind. The counts are not replicated: they start at 0 when the
 * server starts, and when it loads a snapshot from the leader. One thread counts; any thread may
 * read.
 */
public final class OperationCounts {
  /** The kinds of operations in a batch. */
  public enum Kind {
    PUT,
    APPEND,
    DELETE,
    DELETE_RANGE,
    INCREMENT,
    TRANSACTION,
    EXPIRE,
    OPEN_LEASE,
    RENEW_LEASE,
    CLOSE_LEASE;

    static Kind of(Operation.Kind kind) {
      boolean isPut = kind == Operation.Kind.PUT || kind == Operation.Kind.PUT_KEEPING_EXPIRY;
      return isPut ? PUT : valueOf(kind.name());
    }
  }

  /** Two counters per kind: executed operations and rejected operations. */
  private final AtomicLongArray counts = new AtomicLongArray(2 * Kind.values().length);

  private volatile long rejectedGrowth;

  void count(Kind kind, boolean wasRefused) {
    int index = index(kind, wasRefused);
    counts.lazySet(index, counts.getPlain(index) + 1);
  }

  @SuppressWarnings("EnumOrdinal") // The indices are not used outside this class.
  private static int index(Kind kind, boolean wasRefused) {
    return 2 * kind.ordinal() + (wasRefused ? 1 : 0);
  }

  /** Returns the number of operations that took effect, or found nothing to change. */
  public long executed(Kind kind) {
    return counts.get(index(kind, false));
  }

  /** Returns the number of operations that were rejected during execution. */
  public long refused(Kind kind) {
    return counts.get(index(kind, true));
  }

  /** Records that the data limit rejected an operation, unless no deletion could make it fit. */
  void rejectedByLimit(long growthBytes, long limitBytes) {
    if (growthBytes <= limitBytes) {
      rejectedGrowth = growthBytes;
    }
  }

  /** Returns the bytes that the last operation rejected by a full store needed; 0 if none was. */
  public long rejectedGrowth() {
    return rejectedGrowth;
  }

  public long all() {
    return IntStream.range(0, counts.length()).mapToLong(counts::get).sum();
  }
}
