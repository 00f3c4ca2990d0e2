package io.ratiskv.statemachine.snapshot;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.LongStream;

/**
 * The part of the log that a disk engine's database already contains. It is retained for members
 * that lag behind, because replaying it is far cheaper than installing a snapshot. Not thread-safe.
 */
public final class SealedLog {
  /**
   * A seal.
   *
   * @param totalBytes the size of all entries up to {@code index}, since the server started
   */
  private record Seal(long index, long totalBytes) {}

  /** The seals after which the log is retained, oldest first. Never empty. */
  private final Deque<Seal> seals = new ArrayDeque<>();

  /** The size of the log that existed at the start, until the first seal counts it. */
  private long inheritedBytes;

  /** Starts without a log, at the index at which the database was loaded. */
  public SealedLog(long index) {
    this(index, 0);
  }

  /** Starts with a log of {@code bytes} that begins after {@code index}. */
  public SealedLog(long index, long bytes) {
    seals.add(new Seal(index, 0));
    inheritedBytes = bytes;
  }

  /**
   * Returns the lowest commit index of the members that can still catch up from a log; 0 if there
   * is none. The others need a snapshot anyway.
   */
  public static long slowestUsable(LongStream commitIndices, long logStart) {
    return commitIndices.filter(index -> index >= logStart - 1).min().orElse(0);
  }

  /** Records a finished seal, with the size of the entries since the previous one. */
  public void add(long index, long bytes) {
    seals.add(new Seal(index, seals.getLast().totalBytes() + inheritedBytes + bytes));
    inheritedBytes = 0;
  }

  /**
   * Returns the index up to which the log may be purged, at most that of the last seal.
   *
   * @param neededIndex the first entry that another member needs; retained within the two limits
   */
  public long limit(long neededIndex, long maxBytes, long maxEntries) {
    Seal last = seals.getLast();
    long limit = Math.min(last.index(), neededIndex - 1);
    boolean isBeyondLimits = false;
    for (Seal seal : seals) {
      if (isBeyondLimits) {
        limit = Math.max(limit, seal.index());
      }
      isBeyondLimits = last.totalBytes() - seal.totalBytes() > maxBytes;
    }
    return Math.max(limit, last.index() - maxEntries);
  }

  /** Records that the log is purged up to an index, and returns that index. */
  public long purge(long index) {
    // The last seal before the retained entries stays, so that all of them count.
    Seal start = seals.removeFirst();
    while (!seals.isEmpty() && seals.getFirst().index() <= index) {
      start = seals.removeFirst();
    }
    seals.addFirst(start);
    return index;
  }

  /** Returns the size of the retained entries up to the last seal. */
  public long bytes() {
    return seals.getLast().totalBytes() - seals.getFirst().totalBytes();
  }
}
