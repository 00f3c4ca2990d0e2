package io.ratiskv.statemachine.core.map;

import io.ratiskv.statemachine.core.database.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * The values of some keys at one log position. Creating it searches only the heap. With a disk
 * engine, another thread can then read the rest while entries are applied, and old data stays on
 * disk until the lookup is closed. Not thread-safe.
 */
public interface Lookup extends AutoCloseable {
  /** Returns whether reading the values or their bytes may block on the disk. */
  boolean needsDisk();

  /**
   * Returns the value of the key at a position, only once; null if the key does not exist. Its
   * bytes must be read before this object is closed.
   *
   * @throws StorageException if the disk cannot be read
   */
  @Nullable Value take(int position);

  /** Releases the data. Idempotent. */
  @Override
  void close();
}
