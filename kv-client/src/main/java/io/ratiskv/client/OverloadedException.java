package io.ratiskv.client;

/**
 * The client has too many pending asynchronous calls, or the cluster has too many sessions or
 * leases. The write was not applied. Retry after other calls have completed.
 */
public final class OverloadedException extends KvException {
  private static final long serialVersionUID = 1;

  OverloadedException(Reason reason) {
    super(reason);
  }
}
