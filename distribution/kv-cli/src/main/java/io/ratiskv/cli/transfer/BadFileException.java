package io.ratiskv.cli.transfer;

/** A file cannot be imported. The message has the line and the cause, and never a value. */
final class BadFileException extends RuntimeException {
  private static final long serialVersionUID = 1;

  BadFileException(long line, String cause) {
    super("line " + line + ": " + cause);
  }
}
