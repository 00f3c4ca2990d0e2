package io.ratiskv.client;

/**
 * The call timed out. For a write that was already sent, the outcome is {@code UNKNOWN} and the
 * client keeps retrying it in the background.
 */
public final class DeadlineExceededException extends KvException {
  private static final long serialVersionUID = 1;

  DeadlineExceededException(Reason reason) {
    super(reason);
  }
}
