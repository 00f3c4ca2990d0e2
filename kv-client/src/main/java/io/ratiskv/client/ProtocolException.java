package io.ratiskv.client;

/** A server sent a response that this version of the client cannot interpret. */
public final class ProtocolException extends KvException {
  private static final long serialVersionUID = 1;

  ProtocolException(Reason reason) {
    super(reason);
  }
}
