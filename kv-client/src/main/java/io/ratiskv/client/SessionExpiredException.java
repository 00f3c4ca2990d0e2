package io.ratiskv.client;

/**
 * The client's session has expired, or the cluster was restored from a backup, so the outcome of
 * in-flight writes cannot be determined. Later calls use a new session.
 */
public final class SessionExpiredException extends KvException {
  private static final long serialVersionUID = 1;

  SessionExpiredException(Reason reason) {
    super(reason);
  }
}
