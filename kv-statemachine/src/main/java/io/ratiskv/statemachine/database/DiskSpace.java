package io.ratiskv.statemachine.database;

/**
 * The space of a server at one moment, in bytes, and the rules that divide it. The memory engine
 * has no database, and reports only {@code free} and {@code headroom}.
 *
 * @param capacity the size of the disk; 0 if it is unknown
 * @param database the size of the database's files
 * @param temporary the part of {@code database} that running compactions have written. They free at
 *     least about as much when they end
 * @param headroom the space that the files of the memory engine leave at their peak, which can be
 *     negative; {@link Long#MAX_VALUE} for a database
 */
public record DiskSpace(long free, long capacity, long database, long temporary, long headroom) {
  /** With more headroom, the writes between two measurements cannot use it up. */
  private static final long AMPLE_HEADROOM_BYTES = 2L << 30;

  private static final long MIN_WRITE_BYTES_PER_SECOND = 4 << 20;

  /** This much free space is enough for seals and compactions on a disk of any size. */
  private static final long MAX_RESERVE_BYTES = 4L << 30;

  /** What the log and the seals of a busy server take, however small its database is. */
  private static final long MIN_WORKING_BYTES = 256L << 20;

  /** About the most that one step of a compaction writes before it deletes its input. */
  public static final long COMPACTION_BYTES = 512L << 20;

  /** What the log and a seal may write during a compaction. */
  private static final long MARGIN_BYTES = 8L << 20;

  /** What readers may keep beyond one copy of the data. */
  private static final long EXTRA_PINNED_BYTES = 256L << 20;

  /** What an early seal and the log before it take. The log is purged in whole segments. */
  private static final long SEAL_AND_LOG_BYTES = 32L << 20;

  /** Describes a database. */
  public DiskSpace(long free, long capacity, long database, long temporary) {
    this(free, capacity, database, temporary, Long.MAX_VALUE);
  }

  /** Describes a database that is not being compacted. */
  public DiskSpace(long free, long capacity, long database) {
    this(free, capacity, database, 0);
  }

  /** Returns the space as it will be once the running compactions have ended. */
  DiskSpace settled() {
    return new DiskSpace(free + temporary, capacity, database - temporary);
  }

  /**
   * Returns whether the data must not grow. The reserve always has space for a compaction, because
   * deleted data is freed by rewriting the rest. It also has space for seals and for the log, which
   * grows to a quarter of the data, as far as that fits into 5 % of the disk and 4 GiB.
   */
  public boolean isLow() {
    long forCompaction = Math.min(settled().database, 2 * COMPACTION_BYTES);
    long needed = forCompaction + MIN_WORKING_BYTES + settled().database / 4;
    long affordable = Math.max(Math.min(capacity / 20, MAX_RESERVE_BYTES), forCompaction);
    return headroom < 0 || (capacity > 0 && settled().free < Math.min(needed, affordable));
  }

  /**
   * Returns whether overwrites are about to fill the disk. Implies {@link #isLow}.
   *
   * @param expectedBytes the writes that are expected soon, which are those of the last minute;
   *     each goes to the log and to a seal
   */
  public boolean isExhaustedBy(long expectedBytes) {
    return settled().free < Math.min(2 * expectedBytes, SEAL_AND_LOG_BYTES) && isLow();
  }

  /** Returns whether a seal of this size still fits, but a later one might exhaust the disk. */
  boolean needsEarlySeal(long sealBytes) {
    return isLow()
        && free > sealBytes
        && settled().free - sealBytes < SEAL_AND_LOG_BYTES + 2 * MARGIN_BYTES;
  }

  /** Returns the rate of writes that leaves compactions and the next measurement enough time. */
  public long maxWriteBytesPerSecond() {
    if (headroom < AMPLE_HEADROOM_BYTES) {
      // Each new byte takes 4.5 bytes of headroom, and a measurement can be over a second old.
      return Math.max(MIN_WRITE_BYTES_PER_SECOND, Math.max(headroom / 8, free / 32));
    }
    return isLow() ? Math.max(MIN_WRITE_BYTES_PER_SECOND, free / 16) : Long.MAX_VALUE;
  }

  /** Returns how much a partial compaction may write. The rest is for concurrent writes. */
  long maxPartialCompactionBytes() {
    return (free - MARGIN_BYTES) * 2 / 3;
  }

  /** Returns whether a compaction that keeps at most this many bytes cannot fill the disk. */
  boolean canCompact(long keptBytes) {
    return capacity == 0 || free >= Math.min(keptBytes, COMPACTION_BYTES) + MARGIN_BYTES;
  }

  /** Returns how much old data all readers together may keep, given the size of the data. */
  long maxPinnedBytes(long dataBytes) {
    return Math.min(dataBytes + EXTRA_PINNED_BYTES, isLow() ? free / 2 : Long.MAX_VALUE);
  }

  /** Returns how large a log of this size may become: half of the space that is open to it. */
  long maxLogBytes(long logBytes) {
    return capacity == 0 ? Long.MAX_VALUE : (logBytes + free) / 2;
  }

  /**
   * Returns the {@code max-data} for which a disk is sized: {@code 3 × max-data + 1 GiB}.
   *
   * @param bytes the space that the server uses or can use
   */
  public static long maxDataBytes(long bytes) {
    return Math.max(0, bytes - (1L << 30)) / 3;
  }
}
