package io.ratiskv.statemachine.core.map;

import io.ratiskv.protocol.v1.Selector;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ordered map behind a {@code Store}: a {@link RadixTree} for the memory engine, or {@code
 * Layers} for a disk engine. Used by one thread at a time, unless a method says otherwise.
 */
public interface Values {
  @Nullable Value get(Bytes key);

  /** Captures the current values of some keys without blocking. The caller must close it. */
  Lookup lookUp(List<Bytes> keys);

  /** Returns whether a read or a write may block on the disk. Thread-safe. */
  default boolean isOnDisk() {
    return false;
  }

  /**
   * Prepares for reads and writes of these keys, instead of the previous ones. It never affects a
   * result.
   */
  void prefetch(List<Bytes> keys);

  /** Puts a value, and returns the previous one; null if there was none. */
  @Nullable Value put(Bytes key, Value value);

  /** Removes a key, and returns its value; null if there is no such key. */
  @Nullable Value remove(Bytes key);

  /** Starts an ascending iteration over a range. It is invalid once the map changes. */
  KeyWalk walk(KeyRange range);

  /** Selects among the keys with a prefix, and examines at most {@code limit + 1} of them. */
  KeySelection select(Bytes prefix, Selector selector, int limit);

  /** Returns a view of the current contents, which later writes don't change. */
  FrozenValues freeze();

  /**
   * Returns the estimated heap usage of the map, in bytes. Thread-safe.
   *
   * @param dataBytes what the contents would take if all were on the heap
   */
  long heapBytes(long dataBytes);

  /** Returns the total heap bytes freed so far by moving values to disk. Thread-safe. */
  long evictedBytes();
}
