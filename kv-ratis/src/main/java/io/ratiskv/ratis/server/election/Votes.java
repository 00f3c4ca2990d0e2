package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Lets a server vote whatever its configuration says about itself or the candidate. Raft requires
 * that (thesis, section 4.1), or a quorum may never elect a leader after a membership change.
 *
 * <p>Ratis rejects a candidate outside the voter's new half ({@code VoteContext.checkConf}), and
 * every candidate while the voter waits for its first leader. This class decides those requests
 * under the server's lock, and leaves all others to Ratis. It grants a vote only for a term above
 * the voter's, in which the voter cannot have voted yet.
 */
public final class Votes {
  private Votes() {}

  /** Handles a vote or pre-vote request. Thread-safe; blocks while it writes a vote. */
  public static RequestVoteReplyProto decide(
      RequestVoteRequestProto request, RaftServer.Division voter) throws IOException {
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    synchronized (voter) {
      if (isIgnoredByRatis(candidate, voter)) {
        TermIndex last = FastFailover.lastOf(voter);
        boolean isGranted = last != null && deservesVote(request, last, voter);
        if (isGranted && !request.getPreVote()) {
          grant(candidate, request.getCandidateTerm(), voter);
        }
        return reply(request.getServerRequest(), isGranted, last, voter);
      }
    }
    // Without the lock, because Ratis waits for threads that need it.
    return voter.getRaftServer().requestVote(request);
  }

  private static boolean isIgnoredByRatis(RaftPeerId candidate, RaftServer.Division voter) {
    if (voter.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
      return Standing.awaitsLeader(voter);
    }
    RaftConfiguration latest = voter.getRaftConf();
    // A leader is right to reject a stranger, and its reply confirms a removal.
    return !voter.getInfo().isLeader()
        && (!Standing.in(latest, candidate).stays() || latest.getPeer(voter.getId()) == null);
  }

  private static boolean deservesVote(
      RequestVoteRequestProto request, TermIndex last, RaftServer.Division voter) {
    return TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(last) >= 0
        && (request.getPreVote()
            ? !hearsLeader(voter)
            : request.getCandidateTerm() > voter.getInfo().getCurrentTerm());
  }

  private static boolean hearsLeader(RaftServer.Division voter) {
    Object timer = electionTimer(voter);
    return timer != null
        && voter.getInfo().getLeaderId() != null
        && ((Timestamp) RatisInternals.get(timer, "lastRpcTime")).elapsedTimeMs()
            < voter.properties().minRpcTimeoutMs();
  }

  private static void grant(RaftPeerId candidate, long term, RaftServer.Division voter) {
    Elections.follow(voter, term, "candidate:" + candidate);
    Object state = RatisInternals.get(voter, "state");
    RatisInternals.call(state, "grantVote", candidate);
    RatisInternals.call(state, "persistMetadata");
    Object timer = electionTimer(voter);
    if (timer != null) {
      RatisInternals.set(timer, "lastRpcTime", Timestamp.currentTime());
    }
  }

  /** Returns Ratis's {@code FollowerState}; null unless the server is a follower with a timer. */
  private static @Nullable Object electionTimer(RaftServer.Division voter) {
    Object role = RatisInternals.get(voter, "role");
    return ((AtomicReference<?>) RatisInternals.get(role, "followerState")).get();
  }

  private static RequestVoteReplyProto reply(
      RaftRpcRequestProto request,
      boolean isGranted,
      @Nullable TermIndex last,
      RaftServer.Division voter) {
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(request.getRequestorId())
                .setReplyId(voter.getId().toByteString())
                .setRaftGroupId(request.getRaftGroupId())
                .setCallId(request.getCallId())
                .setSuccess(isGranted))
        .setTerm(voter.getInfo().getCurrentTerm())
        .setLastEntry((last == null ? TermIndex.INITIAL_VALUE : last).toProto())
        .build();
  }
}
