package io.ratiskv.cli.undo;

/** Thrown if an undo cannot continue, although no call has failed. */
final class UndoStoppedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  UndoStoppedException(String reason) {
    super(reason);
  }
}
