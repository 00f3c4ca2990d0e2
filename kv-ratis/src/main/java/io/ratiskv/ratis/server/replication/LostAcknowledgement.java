package io.ratiskv.ratis.server.replication;

import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.Timestamp;

/**
 * Recovers a follower's acknowledgement of the leader's last entry.
 *
 * <p>If a connection breaks before it arrives, Ratis neither sends the entry again nor learns from
 * heartbeats that the follower has it ({@code GrpcLogAppender.resetClient}). A commit, a join or a
 * leadership transfer would wait for the next entry, which a new leader does not even accept.
 *
 * <p>Works with followers of every release. Used only by the thread of the log appender.
 */
public final class LostAcknowledgement {
  private final RaftLog log;
  private final LeaderState leader;
  private final FollowerInfo follower;

  private long missingIndex = RaftLog.INVALID_LOG_INDEX;
  private Timestamp missingSince = Timestamp.currentTime();

  public LostAcknowledgement(RaftLog log, LeaderState leader, FollowerInfo follower) {
    this.log = log;
    this.leader = leader;
    this.follower = follower;
  }

  /** Recovers the acknowledgement if it is missing. Call it while no entries are in flight. */
  public void recover() {
    long sent = follower.getNextIndex() - 1;
    if (follower.getMatchIndex() >= sent || sent != log.getNextIndex() - 1) {
      return;
    }
    if (sent <= log.getLastCommittedIndex()) {
      // The follower would reject a committed entry. It commits only what is on its disk.
      if (sent <= follower.getCommitIndex() && follower.updateMatchIndex(sent)) {
        leader.onFollowerSuccessAppendEntries(follower);
      }
    } else if (sent != missingIndex) {
      missingIndex = sent;
      missingSince = Timestamp.currentTime();
    } else if (follower.getLastRespondedAppendEntriesSendTime().compareTo(missingSince) > 0) {
      // The follower has responded to a later heartbeat, so it can be reached again.
      missingIndex = RaftLog.INVALID_LOG_INDEX;
      follower.computeNextIndex(next -> Math.min(next, sent));
    }
  }
}
