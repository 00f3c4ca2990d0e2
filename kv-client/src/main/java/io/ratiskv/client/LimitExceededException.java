package io.ratiskv.client;

import io.ratiskv.client.internal.LimitMessages;

/**
 * A key, a value or a transaction is too large, a key is empty, the store is full, or the state of
 * a watch does not fit into the heap. Retrying the call does not help unless the cause is removed.
 */
public final class LimitExceededException extends KvException {
  private static final long serialVersionUID = 1;

  private final long actual;
  private final long limit;

  LimitExceededException(String what, long actual, long limit) {
    this(what, actual, limit, Outcome.NOT_APPLIED);
  }

  LimitExceededException(String what, long actual, long limit, Outcome outcome) {
    super(new Reason(LimitMessages.of(what, actual, limit), outcome, null));
    this.actual = actual;
    this.limit = limit;
  }

  static void check(String what, long actual, long limit) {
    if (actual > limit) {
      throw new LimitExceededException(what, actual, limit);
    }
  }

  /** Returns the actual quantity, in bytes or as a count. */
  public long actual() {
    return actual;
  }

  /** Returns the limit that was violated. */
  public long limit() {
    return limit;
  }
}
