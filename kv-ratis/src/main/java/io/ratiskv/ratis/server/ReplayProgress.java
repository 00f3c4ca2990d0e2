package io.ratiskv.ratis.server;

import java.time.Duration;

/**
 * Decides when a server has replayed the log that it started with or, if it is joining, the log up
 * to the entry that adds it. Thread-safe.
 */
final class ReplayProgress {
  private final long lastIndexAtStart;
  private final long giveUpNanos;
  private volatile boolean isDone;

  /**
   * A server's position in Raft.
   *
   * @param membersIndex the index of the entry with the current members
   * @param isMember whether this server is one of them
   */
  record Position(
      long applied,
      long committed,
      long lastIndex,
      long membersIndex,
      boolean isMember,
      boolean knowsLeader) {}

  /**
   * Creates the tracker when the server starts.
   *
   * @param patience how long the server waits for a leader before it serves its snapshot
   */
  ReplayProgress(long lastIndexAtStart, Duration patience, long nowNanos) {
    this.lastIndexAtStart = lastIndexAtStart;
    this.giveUpNanos = nowNanos + patience.toNanos();
  }

  /** Returns whether an earlier call of {@link #isRunning} saw the replay complete. */
  boolean isDone() {
    return isDone;
  }

  /**
   * Returns whether entries are being replayed, or are about to be. Only a leader can tell which
   * entries are committed. Without one the replay is suspended, so that stale reads work when a
   * cluster has lost its quorum.
   */
  boolean isRunning(Position now, long nowNanos) {
    if (!now.isMember()) {
      return !isDone;
    }
    // A leader may have truncated the log since the start.
    long end = Math.min(now.lastIndex(), Math.max(lastIndexAtStart, now.membersIndex()));
    if (now.applied() >= end) {
      isDone = true;
    }
    return !isDone
        && (now.knowsLeader() || now.applied() < now.committed() || nowNanos - giveUpNanos < 0);
  }
}
