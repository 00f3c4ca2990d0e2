package io.ratiskv.statemachine.snapshot;

import java.io.IOException;

/**
 * Thrown if a server needs a snapshot to start and has no intact one. The message names each
 * corrupt file and its defect, and explains how to recover.
 */
public final class DamagedSnapshotsException extends IOException {
  /** The last sentence of every refusal of damaged data, after the advice to rejoin. */
  public static final String LAST_COPY =
      "If this is the last copy of the data, restore a backup, or keep what is intact with 'kv"
          + " offline fork-cluster --drop-damaged'";

  private static final long serialVersionUID = 1L;

  public DamagedSnapshotsException(String message) {
    super(message);
  }
}
