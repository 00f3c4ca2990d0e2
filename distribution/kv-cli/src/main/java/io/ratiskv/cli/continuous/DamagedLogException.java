package io.ratiskv.cli.continuous;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown if a log file of a continuous backup is corrupt. */
final class DamagedLogException extends IOException {
  private static final long serialVersionUID = 1;

  DamagedLogException(Path file, String fault) {
    super(file + " is corrupt: " + fault);
  }
}
