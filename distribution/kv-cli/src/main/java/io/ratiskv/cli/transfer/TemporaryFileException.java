package io.ratiskv.cli.transfer;

import java.io.IOException;

/** Thrown if a temporary file fails, as opposed to the user's file. The message has the remedy. */
public final class TemporaryFileException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public TemporaryFileException(IOException cause) {
    super(
        "cannot use the temporary directory %s (%s). Name another with -Djava.io.tmpdir=DIR in KV_JAVA_OPTS"
            .formatted(System.getProperty("java.io.tmpdir"), cause),
        cause);
  }
}
