package io.ratiskv.service.readindex;

import io.ratiskv.protocol.v1.PeerGrpc;
import io.ratiskv.protocol.v1.TermAnswer;
import io.ratiskv.protocol.v1.TermQuestion;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.RatisRaft;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * Reports this server's current term to its peers. {@link ReadIndex} relies on one invariant: a
 * server that has voted in a term never reports an earlier term. Ratis ensures this by raising the
 * term before it replies to a vote request ({@code RaftServerImpl.requestVote}).
 */
public final class PeerHandler extends PeerGrpc.PeerImplBase {
  private final RatisRaft raft;
  private final PeerGate gate;

  /** Creates a handler that closes the stream of a peer that the gate blocks. */
  public PeerHandler(RatisRaft raft, PeerGate gate) {
    this.raft = raft;
    this.gate = gate;
  }

  @Override
  public StreamObserver<TermQuestion> askTerm(StreamObserver<TermAnswer> out) {
    return new TermResponder((ServerCallStreamObserver<TermAnswer>) out);
  }

  /** Responds to the term queries of one peer. Called by one thread at a time. */
  private final class TermResponder implements StreamObserver<TermQuestion> {
    private final ServerCallStreamObserver<TermAnswer> out;
    private boolean ended;

    TermResponder(ServerCallStreamObserver<TermAnswer> out) {
      this.out = out;
    }

    @Override
    public void onNext(TermQuestion question) {
      if (ended) {
        return;
      }
      if (!question.getServer().equals(raft.id()) || !question.getGroup().equals(raft.group())) {
        end(
            Status.FAILED_PRECONDITION.withDescription(
                String.format(
                    "this is server %s, but the request was for %s in this or another cluster",
                    raft.id(), question.getServer())));
      } else if (!gate.allows(question.getFrom()) || !out.isReady()) {
        end(
            Status.UNAVAILABLE.withDescription(
                "the peer is partitioned or is not reading responses"));
      } else {
        out.onNext(TermAnswer.newBuilder().setTerm(raft.term()).build());
      }
    }

    private void end(Status status) {
      ended = true;
      out.onError(status.asRuntimeException());
    }

    @Override
    public void onError(Throwable cause) {
      ended = true;
    }

    @Override
    public void onCompleted() {
      if (!ended) {
        ended = true;
        out.onCompleted();
      }
    }
  }
}
