package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;

/**
 * The version after which a restored or forked cluster continues.
 *
 * <p>It must exceed every version of every earlier cluster with the same data, but a backup knows
 * nothing of its earlier restores. Only the time orders them, so the version is a timestamp that
 * advances faster than a cluster executes operations. It has no margin above the timestamp: that
 * would put the next backup ahead of the clock.
 *
 * @param followsClock false if the clock was implausible. The version is then a fixed distance
 *     above that of the data, and another restore of the same data can repeat it
 */
public record RestoredVersion(long version, boolean followsClock) {
  /** 2024-01-01T00:00Z, in milliseconds since 1970. */
  private static final long ORIGIN_MILLIS = 1_704_067_200_000L;

  private static final long VERSIONS_PER_MILLI = 4_000;

  /**
   * The latest usable time, in 2095. Versions stay within 2^53, so they are exact as doubles in
   * JavaScript and Lua.
   */
  private static final long LAST_MILLIS =
      ORIGIN_MILLIS + ((1L << 53) - SnapshotSummary.EPOCH_VERSIONS) / VERSIONS_PER_MILLI;

  /** The largest version that can be continued: a watch position holds at most 18 digits. */
  private static final long MAX_DATA_VERSION = 100_000_000_000_000_000L;

  /**
   * Chooses the version. It is at least 2^40, which marks a cluster as restored.
   *
   * @param dataVersion the last version in the data
   * @param nowMillis the wall-clock time, in milliseconds since 1970
   * @throws IOException if the data's version is too large to continue
   */
  public static RestoredVersion after(long dataVersion, long nowMillis) throws IOException {
    if (dataVersion < 0 || dataVersion > MAX_DATA_VERSION) {
      throw new IOException(
          "the last version of the data must be at most "
              + MAX_DATA_VERSION
              + ", got "
              + Long.toUnsignedString(dataVersion));
    }
    boolean isInRange = nowMillis > ORIGIN_MILLIS && nowMillis <= LAST_MILLIS;
    long timestamp = isInRange ? (nowMillis - ORIGIN_MILLIS) * VERSIONS_PER_MILLI : 0;
    return timestamp > Math.max(dataVersion, SnapshotSummary.EPOCH_VERSIONS)
        ? new RestoredVersion(timestamp, true)
        : new RestoredVersion(dataVersion + SnapshotSummary.EPOCH_VERSIONS, false);
  }
}
