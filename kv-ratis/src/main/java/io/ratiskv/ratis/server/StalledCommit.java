package io.ratiskv.ratis.server;

import io.ratiskv.ratis.server.settings.Timeouts;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;

/**
 * Submits an empty entry when the leader's commit index has stopped behind the end of its log.
 *
 * <p>If a connection breaks before a follower's acknowledgement has arrived, Ratis 3.3.0 neither
 * sends the entry again nor learns from heartbeats that the follower has it ({@code
 * GrpcLogAppender.resetClient}). Such an entry would stay uncommitted until the next one, and the
 * next one waits for it. The acknowledgement of the empty entry covers all entries before it.
 */
public final class StalledCommit {
  /** A commit normally takes a few milliseconds, or as long as an fsync on a slow disk. */
  private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final RaftServer.Division division;
  private final Runnable submitEmpty;

  private long committed = -1;

  /** When the next empty entry is due, unless the commit index moves. */
  private long dueNanos;

  /** Creates the check. {@code submitEmpty} submits an empty entry, and must not block. */
  public StalledCommit(RatisRaft raft, Runnable submitEmpty) {
    this.division = raft.division;
    this.submitEmpty = submitEmpty;
  }

  /** Submits an empty entry if one is due. Call it a few times a second, from one thread. */
  public void check() {
    long now = System.nanoTime();
    long index = division.getRaftLog().getLastCommittedIndex();
    boolean isWaiting =
        division.getInfo().isLeader() && index + 1 < division.getRaftLog().getNextIndex();
    if (!isWaiting || index != committed) {
      committed = index;
      dueNanos = now + STALLED_NANOS;
    } else if (now - dueNanos > 0) {
      // A partitioned leader steps down only after an election timeout without any event in its log
      // (LeaderStateImpl.EventProcessor), so the next empty entry has to wait longer.
      dueNanos = now + Timeouts.of(division).request().toNanos();
      submitEmpty.run();
    }
  }
}
