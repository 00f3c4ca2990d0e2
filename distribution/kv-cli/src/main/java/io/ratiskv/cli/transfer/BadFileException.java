package io.ratiskv.cli.transfer;

/**
 * Thrown if a file cannot be imported. The message names the line and the cause, but never contains
 * a value.
 */
public final class BadFileException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean namesKey;

  public BadFileException(long line, String cause) {
    this(line, new byte[0], cause);
  }

  /** Creates an exception that also names the key, unless that is empty. */
  public BadFileException(long line, byte[] key, String cause) {
    this("line " + line + ": " + cause, key);
  }

  private BadFileException(String message, byte[] key) {
    super(key.length == 0 ? message : message + " (" + Row.describe(key) + ")");
    namesKey = key.length > 0;
  }

  /** Returns this error with the key, because one line can hold a whole file. */
  public BadFileException withKey(byte[] key) {
    return namesKey ? this : new BadFileException(String.valueOf(getMessage()), key);
  }
}
