package io.ratiskv.statemachine.snapshot;

import java.util.Map;
import java.util.NavigableMap;

/**
 * Bounds the log that the memory engine retains for a {@link BackupHold}: by its size, by the free
 * disk space, and by the heap that Ratis needs for each entry. The limits include the log between
 * the last two snapshots, which is retained anyway.
 *
 * <p>Only the applying thread may call a method, unless it is marked as thread-safe.
 */
final class HeldLog {
  private SealedLog log = new SealedLog(-1);
  private long snapshotIndex;
  private long uncountedBytes;
  private volatile long spareBytes;

  /** The free space that the next snapshot leaves to the log. */
  private volatile long logRoomBytes;

  /**
   * Starts over at a snapshot that was loaded. The entries after it are counted as they are
   * applied.
   *
   * @param segmentBytes the size of each segment of the log, by its first index
   */
  void reset(long index, NavigableMap<Long, Long> segmentBytes) {
    NavigableMap<Long, Long> earlier = segmentBytes.headMap(index + 1, true);
    log = new SealedLog(earlier.isEmpty() ? index : earlier.firstKey() - 1);
    long previousBytes = 0;
    for (Map.Entry<Long, Long> segment : earlier.entrySet()) {
      log.add(segment.getKey() - 1, previousBytes);
      previousBytes = segment.getValue();
    }
    log.add(index, 0);
    snapshotIndex = index;
    uncountedBytes = 0;
  }

  /** Records the start of a snapshot, with the size of the entries since the previous one. */
  void snapshotBegun(long index, long logBytes) {
    snapshotIndex = index;
    uncountedBytes += logBytes;
  }

  /** Records the disk's free space after a snapshot, and that snapshot's size. Thread-safe. */
  void snapshotWritten(long freeBytes, long snapshotBytes) {
    spareBytes = Math.max(0, freeBytes - 2 * snapshotBytes);
    logRoomBytes = freeBytes - snapshotBytes;
  }

  /** Returns whether another interval like the last fits on the disk without a purge. */
  boolean canDelayPurge() {
    return logRoomBytes >= uncountedBytes;
  }

  /**
   * Returns the index up to which the log may be purged after a snapshot.
   *
   * @param purgeable that index without a hold
   */
  long limit(long purgeable, long neededIndex) {
    log.add(snapshotIndex, uncountedBytes);
    uncountedBytes = 0;
    long maxBytes = Math.min(BackupHold.MAX_BYTES, spareBytes / 4);
    return log.purge(Math.min(purgeable, log.limit(neededIndex, maxBytes, LogMemory.MAX_ENTRIES)));
  }
}
