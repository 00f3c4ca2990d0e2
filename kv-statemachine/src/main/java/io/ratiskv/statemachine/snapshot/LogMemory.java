package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.MemoryShare;

/**
 * Divides {@link MemoryShare#LOG} between Ratis's index, which has every entry of the log, and its
 * cache, which has whole segments: the last two, and one for each reader that lags.
 *
 * <p>The sizes are those of a JVM with compressed references. Without them, the overhead of an
 * entry is about half as large again.
 */
public final class LogMemory {
  /** The heap that an entry takes in the index. */
  public static final long INDEX_BYTES = 280;

  /** The heap that an entry takes in the cache, besides its size on disk. */
  public static final long CACHE_BYTES = 200;

  /** The most entries in the log. Their index gets three fifths of the share. */
  public static final long MAX_ENTRIES = MemoryShare.LOG.bytes() / 5 * 3 / INDEX_BYTES;

  /**
   * The largest size of a segment, which one entry may exceed. In the cache, a segment of small
   * entries takes about three times its size.
   */
  public static final long MAX_SEGMENT_BYTES = MemoryShare.LOG.bytes() / 40;

  private LogMemory() {}
}
