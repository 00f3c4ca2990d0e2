package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.storage.VoteChecksum;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.util.LifeCycle;

/**
 * One incoming vote request. A granted vote is durable before it is sent, and a candidate that this
 * server does not know yet can receive it ({@link UnknownCandidates}).
 *
 * @param <Q> {@link RequestVoteRequestProto}
 * @param <A> {@link RequestVoteReplyProto}
 */
@SuppressWarnings("unchecked") // created only for the method with these message types
public final class VoteCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  private final RaftServer.Division voter;
  private final UnknownCandidates candidates;

  // Needs no lock: the callbacks that deliver the request and send the reply run sequentially.
  private RequestVoteRequestProto request = RequestVoteRequestProto.getDefaultInstance();
  private boolean isRenamed;

  private VoteCall(ServerCall<Q, A> call, RaftServer.Division voter, UnknownCandidates candidates) {
    super(call);
    this.voter = voter;
    this.candidates = candidates;
  }

  /** Starts a call of the method {@code requestVote}. */
  public static <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call,
      Metadata headers,
      ServerCallHandler<Q, A> next,
      RaftServer.Division voter,
      UnknownCandidates candidates) {
    VoteCall<Q, A> vote = new VoteCall<>(call, voter, candidates);
    return new SimpleForwardingServerCallListener<>(next.startCall(vote, headers)) {
      @Override
      public void onMessage(Q message) {
        super.onMessage((Q) vote.admit((RequestVoteRequestProto) message));
      }
    };
  }

  private RequestVoteRequestProto admit(RequestVoteRequestProto received) {
    request = received;
    boolean isForThisCluster =
        received
            .getServerRequest()
            .getRaftGroupId()
            .getId()
            .equals(voter.getMemberId().getGroupId().toByteString());
    RequestVoteRequestProto admitted =
        isForThisCluster && voter.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
            ? candidates.admit(received, voter)
            : received;
    isRenamed = !admitted.equals(received);
    return admitted;
  }

  @Override
  public void sendMessage(A message) {
    RequestVoteReplyProto reply = (RequestVoteReplyProto) message;
    if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
      try {
        VoteChecksum.persist(voter.getRaftStorage().getStorageDir().getCurrentDir().toPath());
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write the vote", e);
      }
    }
    super.sendMessage(isRenamed ? (A) UnknownCandidates.confirm(request, reply, voter) : message);
  }
}
