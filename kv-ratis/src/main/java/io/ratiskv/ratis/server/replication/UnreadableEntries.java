package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a leader does if it cannot read the entries that a follower needs. It tries again,
 * and then sends a snapshot, which it takes first if necessary. No snapshot can replace entries
 * that are not applied, so for those it finally halts, and another server can lead.
 *
 * <p>Used only by the thread of the log appender, except for {@link #isPaused}.
 */
public final class UnreadableEntries {
  private static final Logger LOG = LoggerFactory.getLogger(UnreadableEntries.class);

  private static final int FAILURES_FOR_SNAPSHOT = 2;
  private static final int FAILURES_FOR_HALT = 7;

  private final RaftServer.Division leader;
  private final FollowerInfo follower;

  /** The first index of the request that could not be read. */
  private long index = RaftLog.INVALID_LOG_INDEX;

  private int failures;
  private CompletableFuture<Long> snapshot = CompletableFuture.completedFuture(0L);
  private volatile long retryNanos = System.nanoTime();

  public UnreadableEntries(RaftServer.Division leader, FollowerInfo follower) {
    this.leader = leader;
    this.follower = follower;
  }

  /** Records that the follower's next entries could not be read. */
  public void failed(IOException cause) {
    long next = follower.getNextIndex();
    failures = next == index ? Math.min(failures + 1, FAILURES_FOR_HALT) : 1;
    index = next;
    retryNanos = System.nanoTime() + (Timeouts.of(leader).heartbeat().toNanos() << (failures - 1));
    // A single failure is normal: a purge may have overtaken the read.
    if (failures == FAILURES_FOR_SNAPSHOT) {
      LOG.error(
          "{}: cannot read the log from entry {} on, which {} needs. Check the disk of this server",
          leader.getId(),
          index,
          follower.getId(),
          cause);
    }
    if (index > leader.getInfo().getLastAppliedIndex()) {
      if (failures == FAILURES_FOR_HALT) {
        String message = "its entries from " + index + " on cannot be read back";
        leader.getStateMachine().event().notifyLogFailed(new IOException(message, cause), null);
      }
    } else if (failures >= FAILURES_FOR_SNAPSHOT
        && !isInSnapshot()
        && snapshot.isDone()
        && leader.getStateMachine() instanceof KvStateMachine machine) {
      snapshot = machine.snapshots().request();
    }
  }

  /** Returns whether the next read has to wait. Heartbeats continue meanwhile. */
  public boolean isPaused() {
    return System.nanoTime() - retryNanos < 0;
  }

  /** Returns whether the follower needs the newest snapshot instead of its next entries. */
  public boolean isReplacedBySnapshot() {
    return failures >= FAILURES_FOR_SNAPSHOT && index == follower.getNextIndex() && isInSnapshot();
  }

  private boolean isInSnapshot() {
    SnapshotInfo newest = leader.getStateMachine().getLatestSnapshot();
    return newest != null && newest.getIndex() >= index;
  }
}
