package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Refusal;

/** Thrown when a command that the server itself submitted is rejected. */
public final class RefusedException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean unknown;

  RefusedException(Refusal refusal) {
    super(refusal.getCode() + ": " + refusal.getMessage());
    unknown = refusal.getUnknown();
  }

  /** Returns whether the outcome is unknown: the command may have been applied, or may still be. */
  public boolean isUnknown() {
    return unknown;
  }
}
