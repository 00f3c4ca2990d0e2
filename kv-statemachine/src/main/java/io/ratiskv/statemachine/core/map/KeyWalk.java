package io.ratiskv.statemachine.core.map;

import io.ratiskv.statemachine.core.database.StorageException;

/**
 * Iterates over the keys of a range. With a disk engine it retains old data on disk until it is
 * closed, and it and its values throw a {@link StorageException} if a read fails. Not thread-safe.
 */
public interface KeyWalk extends AutoCloseable {
  /** Advances to the next key. Returns false if there is none. */
  boolean next();

  /**
   * Passes recently deleted keys that the next step would pass, so that the caller can divide that
   * work. The current key and value are undefined afterwards.
   *
   * @return their number; less than {@code limit} only if no more precede the next key
   */
  default int skipDeleted(int limit) {
    return 0;
  }

  /** Returns whether the view was freed to bound the disk usage, so that the walk cannot finish. */
  default boolean isRevoked() {
    return false;
  }

  /** Returns the current key. */
  Bytes key();

  /** Returns the value of the current key. Its bytes must be read before the walk is closed. */
  Value value();

  /** Releases the files that the walk has open, until the next call of {@link #next}. */
  default void pause() {}

  /** Releases the view. Idempotent. */
  @Override
  default void close() {}
}
