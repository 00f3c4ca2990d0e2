package io.ratiskv.statemachine.core.database;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * An ordered map of byte strings on disk, in which a disk engine keeps its latest snapshot. Its
 * entries are called rows; {@code Rows} defines them. Rows are ordered by unsigned bytes.
 *
 * <p>One thread at a time writes. All methods throw a {@link StorageException} if they fail, or if
 * the database is closed.
 */
public interface Database extends AutoCloseable {
  /** Returns the current contents. The caller must release them. */
  Base base();

  /** Applies the changes that {@code changes} adds to a batch, atomically and durably. */
  void write(Consumer<Batch> changes);

  /** Starts a bulk load of rows that do not exist yet. */
  Loader loader();

  /**
   * Rewrites all files without the rows that no base contains any longer. Blocks until that is done
   * or the database is closed. Thread-safe.
   */
  default void compact() {}

  /**
   * Merges some files with the older ones whose rows they replace, and blocks until that is done.
   * For use while automatic compactions are off. Thread-safe.
   *
   * @param maxBytes the most that the merged files may have together
   * @return false if no such files exist, or another compaction is running
   */
  default boolean compactPart(long maxBytes) {
    return false;
  }

  /**
   * Returns the reason, if any compaction has failed since the last call for lack of space or from
   * an I/O error. This includes automatic compactions. Thread-safe.
   */
  default Optional<String> pollCompactionFailure() {
    return Optional.empty();
  }

  /**
   * Tries to make the database accept all compactions again, after one has run out of space. That
   * takes effect within a few seconds. Call it after each failure. May block. Thread-safe.
   *
   * @param maxBytes the most that this call may write
   */
  default void resumeCompactions(long maxBytes) {}

  /** Returns the size of the files that are being written or about to be deleted. Thread-safe. */
  default long temporaryBytes() {
    return 0;
  }

  /** Sets whether writes start compactions; initially only in a new database. Thread-safe. */
  default void setAutomaticCompaction(boolean isEnabled) {}

  /** Returns the counters since the database was opened. Thread-safe. */
  default Counters counters() {
    return Counters.NONE;
  }

  /** Closes the database with all its bases and cursors. Thread-safe and idempotent. */
  @Override
  void close();

  /**
   * The statistics of a database.
   *
   * @param cacheHits the data blocks that were found in the cache
   * @param cacheMisses the data blocks that were read from a file
   * @param stallMicros how long writes have waited for flushes and compactions
   */
  record Counters(long cacheHits, long cacheMisses, long stallMicros) {
    public static final Counters NONE = new Counters(0, 0, 0);
  }

  /** The changes of one {@link #write}. */
  interface Batch {
    void put(byte[] row, byte[] value);

    /** Appends to the value of an existing row, without reading it. */
    void append(byte[] row, byte[] tail);

    void delete(byte[] row);
  }

  /** Adds rows in ascending order, using little memory. Not atomic. */
  interface Loader extends AutoCloseable {
    void add(byte[] row, byte[] value);

    /** Makes all added rows visible and durable. */
    void finish();

    @Override
    void close();
  }
}
