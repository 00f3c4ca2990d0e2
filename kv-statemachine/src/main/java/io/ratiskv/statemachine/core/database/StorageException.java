package io.ratiskv.statemachine.core.database;

import org.jspecify.annotations.Nullable;

/** Thrown if a {@link Database} cannot be read or written. The message contains no client data. */
public final class StorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean isCorruption;

  public StorageException(String message, boolean isCorruption, @Nullable Throwable cause) {
    super(message, cause);
    this.isCorruption = isCorruption;
  }

  /** Returns whether the stored data is damaged, so that a retry or a restart cannot help. */
  public boolean isCorruption() {
    return isCorruption;
  }
}
