package io.ratiskv.client;

/**
 * A listener that is notified when a call completes, typically to record metrics. Scans, counts and
 * stale reads are not reported, and {@link KvClient#transact} and {@link OpenTx} only as their
 * reads and commits.
 *
 * <p>The listener is invoked before the call's future completes, concurrently from several threads,
 * including the caller's and the client's network threads. It must return quickly and must not call
 * the client. Exceptions that it throws are logged and don't affect the call.
 */
@FunctionalInterface
public interface CallListener {
  /** The type of call. */
  enum Kind {
    PUT,
    APPEND,
    DELETE,
    /** A large range deletion is reported as several calls of at most 10,000 keys each. */
    DELETE_RANGE,
    INCREMENT,
    TRANSACTION,
    GET,
    /** A read of several keys. By default, {@link #readEnded} reports this kind too. */
    GET_ALL,
    RESOLVE,
    EXPIRE,
    OPEN_LEASE,
    /** An automatic lease renewal, sent three times per TTL. */
    RENEW_LEASE,
    CLOSE_LEASE
  }

  /** How a call completed. */
  enum End {
    /** The call returned a result. */
    DONE,
    /** The call failed; it was not applied and never will be. */
    NOT_APPLIED,
    /** The call failed; it may have been applied, or may be applied later. */
    UNKNOWN,
    /** The caller cancelled the call. */
    CANCELLED
  }

  /**
   * Called when a call completes.
   *
   * @param nanos the duration of the call in nanoseconds
   */
  void ended(Kind kind, End end, long nanos);

  /**
   * Called on the caller's thread when a whole call of {@link KvClient#read} completes; as {@link
   * End#NOT_APPLIED} if the function throws. By default, calls {@link #ended} with {@link
   * Kind#GET_ALL}.
   *
   * @param nanos the duration in nanoseconds, including the wait for a read view and the function
   */
  default void readEnded(End end, long nanos) {
    ended(Kind.GET_ALL, end, nanos);
  }

  /**
   * Called when an {@link OpenTx}, or an attempt of {@link KvClient#transact} or of an update of a
   * {@link KvMap}, is discarded because what it read has changed. Does nothing by default.
   */
  default void conflicted() {}
}
