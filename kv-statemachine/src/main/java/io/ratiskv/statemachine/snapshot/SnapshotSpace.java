package io.ratiskv.statemachine.snapshot;

/**
 * The space of the memory engine at one moment, in bytes, and the rules that divide it.
 *
 * <p>At their peak, the files are three snapshots and three intervals of log. A short disk shortens
 * the interval to as little as half a snapshot, whatever the {@link SnapshotPolicy} says. So the
 * space that the data needs depends on no setting.
 *
 * @param snapshots the snapshot files, including one that is being written
 * @param next the estimated size of a snapshot of the current data
 */
public record SnapshotSpace(long free, long log, long snapshots, long next) {
  /** The space of a disk whose size is unknown, or whose engine is another. */
  public static final SnapshotSpace AMPLE = new SnapshotSpace(1L << 60, 0, 0, 0);

  private static final int PEAK_SNAPSHOTS = SnapshotFiles.KEPT + 1;
  private static final long MIN_INTERVAL_BYTES = 1 << 20;

  /** The reserve is for the writes until the next measurement, and for a partly purged segment. */
  private static final long MIN_RESERVE_BYTES = 4L << 20;

  private static final long MAX_RESERVE_BYTES = 32L << 20;

  /**
   * Returns the space that is left when the files reach their peak. If it is negative, the data
   * must not grow. Files beyond that peak, such as the log that a backup holds, count as taken.
   */
  public long headroom() {
    long forSnapshots = Math.max(0, PEAK_SNAPSHOTS * next - snapshots);
    long forLog = Math.max(0, SnapshotPolicy.INTERVALS * (next / 2) - log);
    return free - forSnapshots - forLog - Math.min(MAX_RESERVE_BYTES, MIN_RESERVE_BYTES + next);
  }

  /**
   * Returns whether the disk calls for a snapshot: because the log would take more than half of the
   * space that the snapshots leave, or because the space of deleted data is needed.
   *
   * @param logBytes the size of the entries since the last snapshot
   * @param deletedBytes by how much the data has shrunk since then
   */
  public boolean isSnapshotDue(long logBytes, long deletedBytes) {
    long least = Math.max(MIN_INTERVAL_BYTES, next / 2);
    long forLog = (free + log + snapshots - PEAK_SNAPSHOTS * next) / 2;
    return logBytes >= Math.max(least, forLog / SnapshotPolicy.INTERVALS)
        || (deletedBytes >= Math.max(MIN_INTERVAL_BYTES, next / 10) && headroom() < 0);
  }
}
