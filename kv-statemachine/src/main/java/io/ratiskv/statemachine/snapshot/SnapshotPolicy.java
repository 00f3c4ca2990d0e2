package io.ratiskv.statemachine.snapshot;

/**
 * Decides when a snapshot is taken: when the entries applied since the last one reach a number of
 * bytes or a number of entries.
 *
 * <p>If half of the last snapshot is more than {@code logBytes}, that much log must have
 * accumulated. So a server writes at most two bytes of snapshots for each byte of log, and a
 * restart reads at most 1.5 times the snapshot's size. An idle server takes snapshots sooner: once
 * the log reaches an eighth of the last snapshot.
 *
 * @param logBytes the threshold in bytes of log entries; {@link #NEVER} for no limit
 * @param logEntries the threshold in log entries; {@link #NEVER} for no limit. Above that of {@link
 *     #DEFAULT}, the log can take more than a third of the heap
 */
public record SnapshotPolicy(long logBytes, long logEntries) {
  public static final long NEVER = -1;

  /** An idle server takes no snapshot for fewer log bytes, because replaying them is fast. */
  private static final long MIN_BYTES_WHEN_IDLE = 1 << 20;

  /** The log spans two snapshot intervals, and grows further while a snapshot is written. */
  static final int INTERVALS = 3;

  /**
   * 64 MiB or a million entries, which a restart applies within a few seconds. The number of
   * entries is lowered until the log fits into a third of this JVM's heap.
   */
  public static final SnapshotPolicy DEFAULT =
      new SnapshotPolicy(64L << 20, Math.min(1_000_000, LogMemory.MAX_ENTRIES / INTERVALS));

  public SnapshotPolicy {
    check("bytes", logBytes);
    check("entries", logEntries);
  }

  private static void check(String what, long bound) {
    if (bound == 0 || bound < NEVER) {
      throw new IllegalArgumentException(
          "the snapshot threshold in log "
              + what
              + " must be at least 1, or -1 to disable it, got "
              + bound);
    }
  }

  /**
   * Returns whether a busy server should take a snapshot.
   *
   * @param bytes the size of the entries applied since the last snapshot
   * @param entries their number
   * @param snapshotBytes the length of the last snapshot; 0 if there is none
   */
  public boolean isDue(long bytes, long entries, long snapshotBytes) {
    return (reaches(bytes, logBytes) && bytes >= snapshotBytes / 2) || reaches(entries, logEntries);
  }

  /** Returns the most entries in the log: what the heap allows, unless the threshold needs more. */
  public long maxLogEntries() {
    return logEntries == NEVER || logEntries > Long.MAX_VALUE / INTERVALS
        ? Long.MAX_VALUE
        : Math.max(LogMemory.MAX_ENTRIES, INTERVALS * logEntries);
  }

  /**
   * Returns whether an idle server should take a snapshot; never if {@code logBytes} is {@link
   * #NEVER}.
   */
  public boolean isDueWhenIdle(long bytes, long snapshotBytes) {
    return logBytes != NEVER && bytes >= Math.max(MIN_BYTES_WHEN_IDLE, snapshotBytes / 8);
  }

  private static boolean reaches(long value, long bound) {
    return bound != NEVER && value >= bound;
  }
}
