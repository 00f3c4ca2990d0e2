package io.ratiskv.cli.transfer;

/**
 * Thrown if a file cannot be imported. The message names the line and the cause, but never contains
 * a value.
 */
final class BadFileException extends RuntimeException {
  private static final long serialVersionUID = 1;

  BadFileException(long line, String cause) {
    super("line " + line + ": " + cause);
  }
}
