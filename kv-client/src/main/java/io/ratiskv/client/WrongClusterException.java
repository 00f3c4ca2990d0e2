package io.ratiskv.client;

/** The server belongs to a different cluster than the client expects. */
public final class WrongClusterException extends KvException {
  private static final long serialVersionUID = 1;

  WrongClusterException(Reason reason) {
    super(reason);
  }
}
