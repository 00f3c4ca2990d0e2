package io.ratiskv.statemachine;

/**
 * Bounds the log that the memory engine retains for a {@link BackupHold}: by its size, by the free
 * disk space, and by the heap that Ratis needs for each entry. The limits include the log between
 * the last two snapshots, which is retained anyway.
 *
 * <p>Only the applying thread may call a method, unless it is marked as thread-safe.
 */
final class HeldLog {
  private final SealedLog log = new SealedLog(-1);
  private long snapshotIndex;
  private long uncountedBytes;
  private volatile long spareBytes;

  /** Records the start of a snapshot, with the size of the entries since the previous one. */
  void snapshotBegun(long index, long logBytes) {
    snapshotIndex = index;
    uncountedBytes += logBytes;
  }

  /** Records the disk's free space after a snapshot, and that snapshot's size. Thread-safe. */
  void snapshotWritten(long freeBytes, long snapshotBytes) {
    spareBytes = Math.max(0, freeBytes - 2 * snapshotBytes);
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
    return log.purge(
        Math.min(purgeable, log.limit(neededIndex, maxBytes, RetainedLog.MAX_ENTRIES)));
  }
}
