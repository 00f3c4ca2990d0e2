package io.ratiskv.client;

/** The server is unreachable or temporarily unable to handle the call. */
public final class UnavailableException extends KvException {
  private static final long serialVersionUID = 1;

  UnavailableException(Reason reason) {
    super(reason);
  }
}
