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

/**
 * One incoming vote request. A granted vote is durable before it is sent.
 *
 * @param <Q> {@link RequestVoteRequestProto}
 * @param <A> {@link RequestVoteReplyProto}
 */
public final class VoteCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  private final RaftServer.Division voter;

  // Needs no lock: the callbacks that deliver the request and send the reply run sequentially.
  private boolean isPreVote;

  private VoteCall(ServerCall<Q, A> call, RaftServer.Division voter) {
    super(call);
    this.voter = voter;
  }

  /** Starts a call of the method {@code requestVote}. */
  public static <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call,
      Metadata headers,
      ServerCallHandler<Q, A> next,
      RaftServer.Division voter) {
    VoteCall<Q, A> vote = new VoteCall<>(call, voter);
    return new SimpleForwardingServerCallListener<>(next.startCall(vote, headers)) {
      @Override
      public void onMessage(Q message) {
        vote.isPreVote = ((RequestVoteRequestProto) message).getPreVote();
        super.onMessage(message);
      }
    };
  }

  @Override
  public void sendMessage(A message) {
    RequestVoteReplyProto reply = (RequestVoteReplyProto) message;
    if (reply.getServerReply().getSuccess() && !isPreVote) {
      try {
        VoteChecksum.persist(voter.getRaftStorage().getStorageDir().getCurrentDir().toPath());
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write the vote", e);
      }
    }
    super.sendMessage(message);
  }
}
