package io.ratiskv.statemachine.snapshot;

import java.io.IOException;

/**
 * Thrown if a server needs a snapshot to start and has no intact one. The message names each
 * corrupt file and its defect, and explains how to recover.
 */
public final class DamagedSnapshotsException extends IOException {
  private static final long serialVersionUID = 1L;

  public DamagedSnapshotsException(String message) {
    super(message);
  }
}
