package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Operation;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * Counts executed operations by kind. The counts are not replicated: they begin at 0 when the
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
      return kind == Operation.Kind.PUT_KEEPING_EXPIRY ? PUT : valueOf(kind.name());
    }
  }

  /** For each kind: those that took effect, and those that were refused. */
  private final AtomicLongArray counts = new AtomicLongArray(2 * Kind.values().length);

  void count(Kind kind, boolean wasRefused) {
    int place = place(kind, wasRefused);
    counts.lazySet(place, counts.getPlain(place) + 1);
  }

  @SuppressWarnings("EnumOrdinal") // the places are used nowhere else
  private static int place(Kind kind, boolean wasRefused) {
    return 2 * kind.ordinal() + (wasRefused ? 1 : 0);
  }

  /** Those that took effect, or found nothing to change. */
  public long executed(Kind kind) {
    return counts.get(place(kind, false));
  }

  /** Those that could not be executed on the data that was there. */
  public long refused(Kind kind) {
    return counts.get(place(kind, true));
  }

  public long all() {
    return IntStream.range(0, counts.length()).mapToLong(counts::get).sum();
  }
}
