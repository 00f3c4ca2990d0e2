package io.ratiskv.ratis.server.election;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Lets a server vote for a candidate that was added while this server was down. Raft requires that
 * (thesis, section 4.1), or a live majority may never elect a leader. Ratis 3.3.0 rejects every
 * candidate outside the voter's own configuration ({@code VoteContext.checkConf}).
 *
 * <p>The request is passed to Ratis in the voter's own name, so Ratis applies all its other rules
 * and durably records a vote for the voter itself. That uses up the term's vote. It is granted to
 * one server at most, because:
 *
 * <ul>
 *   <li>only a request for a term above the voter's is renamed, and only one for each term;
 *   <li>Ratis rejects all other candidates of that term afterwards, also after a restart;
 *   <li>if the voter has become a candidate of that term meanwhile, Ratis ends its candidacy before
 *       it replies. If the voter has won, its log has an entry of that term and {@link #confirm}
 *       withdraws the vote.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class UnknownCandidates {
  /** The latest term for which a request was renamed. */
  private final AtomicLong lastTerm = new AtomicLong();

  /** Returns the request to pass to Ratis: a renamed one, or {@code request} itself. */
  RequestVoteRequestProto admit(RequestVoteRequestProto request, RaftServer.Division voter) {
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    long term = request.getCandidateTerm();
    boolean isRenamed =
        voter.getRaftConf().getCurrentPeers().stream().noneMatch(p -> p.getId().equals(candidate))
            && !voter.getInfo().isLeader()
            // Only a longer log can contain a membership change that the voter has missed.
            && TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(lastEntry(voter)) > 0
            && (request.getPreVote()
                || (term > voter.getInfo().getCurrentTerm()
                    && lastTerm.getAndAccumulate(term, Math::max) < term));
    if (!isRenamed) {
      return request;
    }
    RequestVoteRequestProto.Builder renamed = request.toBuilder();
    renamed.getServerRequestBuilder().setRequestorId(voter.getId().toByteString());
    return renamed.build();
  }

  /** Returns the reply to send for {@code request}, which Ratis received in a renamed form. */
  static RequestVoteReplyProto confirm(
      RequestVoteRequestProto request, RequestVoteReplyProto reply, RaftServer.Division voter) {
    long term = request.getCandidateTerm();
    boolean isUnused =
        request.getPreVote()
            || (!voter.getInfo().isLeader()
                && lastEntry(voter).getTerm() < term
                && voter.getInfo().getCurrentTerm() == term);
    RequestVoteReplyProto.Builder confirmed = reply.toBuilder();
    confirmed
        .getServerReplyBuilder()
        .setRequestorId(request.getServerRequest().getRequestorId())
        .setSuccess(reply.getServerReply().getSuccess() && isUnused);
    return confirmed.build();
  }

  private static TermIndex lastEntry(RaftServer.Division voter) {
    TermIndex last = voter.getRaftLog().getLastEntryTermIndex();
    if (last != null) {
      return last;
    }
    SnapshotInfo snapshot = voter.getStateMachine().getLatestSnapshot();
    return snapshot == null ? TermIndex.INITIAL_VALUE : snapshot.getTermIndex();
  }
}
