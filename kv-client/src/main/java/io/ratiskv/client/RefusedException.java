package io.ratiskv.client;

/**
 * The servers rejected the call for the reason given in the message, for example an increment of a
 * value that is not an integer.
 */
public final class RefusedException extends KvException {
  private static final long serialVersionUID = 1;

  RefusedException(Reason reason) {
    super(reason);
  }
}
