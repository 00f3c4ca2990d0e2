package io.ratiskv.client;

/**
 * The servers don't recognize the client, or the access rules forbid the call. If access to one key
 * is denied, only calls that use that key fail.
 */
public final class AccessDeniedException extends KvException {
  private static final long serialVersionUID = 1;

  AccessDeniedException(Reason reason) {
    super(reason);
  }
}
