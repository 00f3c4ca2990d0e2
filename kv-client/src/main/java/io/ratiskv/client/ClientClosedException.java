package io.ratiskv.client;

/** The client was closed before the call started or before it completed. */
public final class ClientClosedException extends KvException {
  private static final long serialVersionUID = 1;

  ClientClosedException(Reason reason) {
    super(reason);
  }
}
