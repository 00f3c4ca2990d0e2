package io.ratiskv.client;

/** The calling thread was interrupted while waiting. Its interrupt status remains set. */
public final class KvInterruptedException extends KvException {
  private static final long serialVersionUID = 1;

  KvInterruptedException(Reason reason) {
    super(reason);
  }
}
