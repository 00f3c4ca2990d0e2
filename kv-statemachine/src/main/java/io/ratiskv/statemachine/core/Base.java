package io.ratiskv.statemachine.core;

import org.jspecify.annotations.Nullable;

/**
 * The immutable contents of a {@link Database} at one point in time. It is reference-counted, and
 * starts with one reference. Thread-safe.
 *
 * <p>A read that fails throws a {@link StorageException}, as does any read after the last reference
 * was released. A failure is never reported as a missing row.
 */
public interface Base {
  /** Returns the value of a row; null if there is no such row. */
  byte @Nullable [] get(byte[] row);

  /** Starts iterating over the rows from {@code from} up to, but not including, {@code end}. */
  Cursor cursor(byte[] from, byte[] end, boolean descending);

  void retain();

  void release();

  /** An iterator, which keeps files open until it is closed. Not thread-safe. */
  interface Cursor extends AutoCloseable {
    /** Advances to the next row. Returns false if there is none; it must not be called again. */
    boolean next();

    byte[] row();

    byte[] value();

    /**
     * Estimates how many deleted rows the last {@link #next} passed over. Must be called directly
     * after it, on the same thread.
     */
    long tombstones();

    @Override
    void close();
  }
}
