package io.ratiskv.client;

/**
 * A write used a {@link Lease} that has expired, was closed, or belongs to another principal. The
 * write changed nothing. Open a new lease.
 */
public final class LeaseEndedException extends KvException {
  private static final long serialVersionUID = 1;

  LeaseEndedException(Reason reason) {
    super(reason);
  }
}
