package io.ratiskv.statemachine.core.snapshot;

import java.io.IOException;

/**
 * Thrown if a snapshot is corrupt, or the file is not a snapshot. The message names the file, the
 * offset, what was expected and what was found.
 */
public final class CorruptSnapshotException extends IOException {
  private static final long serialVersionUID = 1L;

  public CorruptSnapshotException(String name, long offset, String expected, String found) {
    super(
        "snapshot " + name + ", offset " + offset + ": expected " + expected + ", found " + found);
  }
}
