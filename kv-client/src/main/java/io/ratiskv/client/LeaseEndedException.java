package io.ratiskv.client;

/**
 * A write used a {@link Lease} that has expired, was closed, or belongs to another principal. The
 * write changed nothing. Open a new lease. Also thrown if a transaction is {@linkplain Tx#fence
 * fenced} by a lock or job that is no longer held.
 */
public final class LeaseEndedException extends KvException {
  private static final long serialVersionUID = 1;

  LeaseEndedException(Reason reason) {
    super(reason);
  }
}
