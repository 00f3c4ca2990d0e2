package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.election.Candidacy;
import io.ratiskv.ratis.server.election.Elections;
import io.ratiskv.ratis.server.election.FastFailover;
import io.ratiskv.ratis.server.election.UnknownCandidates;
import io.ratiskv.ratis.server.election.VoteCall;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.replication.Backpressure;
import io.ratiskv.ratis.server.snapshot.SnapshotReceipt;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NoSuchElementException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks requests from peers, and the responses to them. Ratis 3.3.0 lacks these checks:
 *
 * <ul>
 *   <li>The peer port serves only the Raft protocol. Ratis also serves its clients and
 *       administrators there, and lets them append entries and change the membership.
 *   <li>A request has to name this server. If a new server listens at the address of a removed one,
 *       a leader that doesn't know this yet would count entries on the new server's disk for the
 *       old one, and could commit without a majority.
 *   <li>Entries wait while too many earlier ones are not applied: see {@link Backpressure}.
 *   <li>The files of an incomplete snapshot transfer are deleted when its stream ends.
 *   <li>A server that installs a snapshot accepts no leadership: see {@link Candidacy}.
 *   <li>Votes pass through {@link VoteCall}.
 * </ul>
 */
public final class PeerInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(PeerInterceptor.class);
  private static final String SERVICE = RaftServerProtocolServiceGrpc.SERVICE_NAME;

  private final RaftServer server;
  private final PeerGate gate;
  private final FastFailover failover;
  private final UnknownCandidates candidates = new UnknownCandidates();
  private final Backpressure backpressure = new Backpressure();
  private final AtomicLong leaderProgress;

  /**
   * Creates the interceptor of one server.
   *
   * @param leaderProgress raised to the highest log index that a leader reports as committed
   */
  PeerInterceptor(RaftServer server, PeerGate gate, AtomicLong leaderProgress) {
    this.leaderProgress = leaderProgress;
    this.server = server;
    this.gate = gate;
    this.failover = new FastFailover(gate);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!SERVICE.equals(call.getMethodDescriptor().getServiceName())) {
      return AdminInterceptor.refuse(call, "this is the peer port, which only serves Raft");
    }
    PeerCall<Q, A> checked = new PeerCall<>(call);
    return new SimpleForwardingServerCallListener<>(start(checked, headers, next)) {
      @Override
      public void onMessage(Q message) {
        if (checked.accepts(message) && checked.awaitCapacity(message, super::onMessage)) {
          super.onMessage(message);
          checked.handled(message);
        }
      }

      /** Cleans up after the stream was cancelled or its connection broke. */
      @Override
      public void onCancel() {
        super.onCancel();
        checked.ended();
      }

      @Override
      public void onComplete() {
        super.onComplete();
        checked.ended();
      }
    };
  }

  private <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!call.getMethodDescriptor().equals(RaftServerProtocolServiceGrpc.getRequestVoteMethod())) {
      return next.startCall(call, headers);
    }
    try {
      RaftGroupId group = server.getGroupIds().iterator().next();
      return VoteCall.start(call, headers, next, server.getDivision(group), candidates);
    } catch (IOException | NoSuchElementException e) {
      call.close(
          Status.UNAVAILABLE.withDescription("the server is starting or stopping"), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  /** One call from a peer. Requests arrive sequentially; responses come from many threads. */
  private final class PeerCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /** The id of the calling peer; empty before its first request. */
    private volatile String from = "";

    /** The local division that follows the caller; null until it sends entries or a heartbeat. */
    private volatile RaftServer.@Nullable Division followerDivision;

    private volatile boolean closed;

    /** Whether Ratis is handling a synthetic heartbeat from {@link Backpressure}. */
    private volatile boolean isInjecting;

    /** Where Ratis stores the snapshot that arrives on this stream; null if none does. */
    private volatile @Nullable Path transfer;

    private final SnapshotReceipt receipt = new SnapshotReceipt();

    PeerCall(ServerCall<Q, A> call) {
      super(call);
    }

    /** Returns whether Ratis may handle a request. If not, closes the call. */
    boolean accepts(Q message) {
      RaftRpcRequestProto request = parties(message);
      from = request.getRequestorId().toStringUtf8();
      String to = request.getReplyId().toStringUtf8();
      String self = server.getId().toString();
      if (!to.equals(self)) {
        close(
            Status.FAILED_PRECONDITION.withDescription("this is " + self + ", not " + to),
            new Metadata());
      } else if (!gate.allows(from)) {
        close(Status.UNAVAILABLE.withDescription("cut off"), new Metadata());
      } else if (message instanceof StartLeaderElectionRequestProto
          && Candidacy.isSuspended(division(request.getRaftGroupId()))) {
        close(Status.FAILED_PRECONDITION.withDescription(Candidacy.REASON), new Metadata());
      } else if (!closed && message instanceof AppendEntriesRequestProto append) {
        followerDivision =
            followerDivision == null ? followerOf(request.getRaftGroupId()) : followerDivision;
        if (followerDivision == null) {
          close(
              Status.UNAVAILABLE.withDescription(
                  self + " is starting or stopping, or belongs to another cluster"),
              new Metadata());
          return false;
        }
        // Use the commit infos, because leaderCommit is capped at the last entry in the message.
        for (CommitInfoProto commit : append.getCommitInfosList()) {
          leaderProgress.accumulateAndGet(commit.getCommitIndex(), Math::max);
        }
      } else if (message instanceof InstallSnapshotRequestProto install) {
        transfer = transfer == null ? transferDirectory(install) : transfer;
        if (division(request.getRaftGroupId()) != null) {
          leaderProgress.accumulateAndGet(
              install.getSnapshotChunk().getTermIndex().getIndex(), Math::max);
        }
      }
      return !closed;
    }

    /** Called after Ratis has handled a request. */
    void handled(Q message) {
      Path directory = transfer;
      if (directory != null && message instanceof InstallSnapshotRequestProto install) {
        RaftServer.Division division = division(install.getServerRequest().getRaftGroupId());
        if (division != null && division.getStateMachine() instanceof KvStateMachine machine) {
          receipt.received(install.getSnapshotChunk(), directory, machine);
        }
      }
    }

    /** Blocks while this server has no capacity for a request. Returns false if the call closed. */
    @SuppressWarnings("unchecked") // A heartbeat has the type of the request.
    boolean awaitCapacity(Q message, Consumer<Q> ratis) {
      RaftServer.Division division = followerDivision;
      try {
        if (message instanceof InstallSnapshotRequestProto install
            && install.getSnapshotChunk().getRequestIndex() == 0
            && !SnapshotReceipt.awaitPrevious(
                division(install.getServerRequest().getRaftGroupId()))) {
          close(
              Status.UNAVAILABLE.withDescription("the previous snapshot is still being loaded"),
              new Metadata());
          return false;
        }
        if (division == null || !(message instanceof AppendEntriesRequestProto append)) {
          return true;
        }
        return backpressure.await(append, division, this::isOpen, beat -> inject((Q) beat, ratis));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        close(Status.UNAVAILABLE.withDescription("the server is stopping"), new Metadata());
        return false;
      }
    }

    private boolean isOpen() {
      return !closed && !Context.current().isCancelled();
    }

    private void inject(Q request, Consumer<Q> ratis) {
      isInjecting = true;
      try {
        ratis.accept(request);
      } finally {
        isInjecting = false;
      }
    }

    /**
     * Ignores demand caused by a synthetic heartbeat. gRPC's stub requests another message after
     * each one that it handles, which would fill the heap.
     */
    @Override
    public void request(int messages) {
      if (!isInjecting) {
        super.request(messages);
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(A message) {
      if (closed) {
        return;
      }
      if (!gate.allows(from)) {
        close(Status.UNAVAILABLE.withDescription("cut off"), new Metadata());
      } else {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        // Ratis attaches the serialized Java exception. No peer should deserialize it, and it can
        // be too large.
        trailers.discardAll(GrpcUtil.EXCEPTION_OBJECT_KEY);
        super.close(status, trailers);
      }
    }

    /**
     * Deletes an incomplete snapshot. After a complete transfer Ratis has renamed the directory, so
     * nothing is deleted.
     */
    private void deleteTransfer() {
      Path directory = transfer;
      try {
        if (directory != null) {
          FileUtils.deleteFully(directory);
        }
      } catch (IOException e) {
        LOG.warn("Cannot delete the incomplete snapshot {}: {}", directory, e.toString());
      }
    }

    void ended() {
      receipt.close();
      deleteTransfer();
      RaftServer.Division division = followerDivision;
      if (division != null) {
        failover.streamEnded(RaftPeerId.valueOf(from), division);
      }
    }
  }

  /** Returns the group's division, prepared to receive entries; null if it is not running. */
  private RaftServer.@Nullable Division followerOf(RaftGroupIdProto group) {
    RaftServer.Division division = division(group);
    if (division == null || !division.getInfo().isAlive()) {
      return null;
    }
    attach(division);
    return division;
  }

  /**
   * Installs the workarounds that need a running division, or its private fields.
   *
   * @throws IllegalStateException if the log is not open yet, or a field is not accessible
   */
  public static void attach(RaftServer.Division division) {
    Elections.attach(division);
    LogWorkarounds.attach(division);
    if (division.getStateMachine() instanceof KvStateMachine) {
      Candidacy.register(division);
    }
  }

  /**
   * Returns the temporary directory of a snapshot transfer; null if the request is not for this
   * cluster, or its id is not a plain file name.
   */
  private @Nullable Path transferDirectory(InstallSnapshotRequestProto request) {
    RaftServer.Division division = division(request.getServerRequest().getRaftGroupId());
    String id = request.getSnapshotChunk().getRequestId();
    if (division == null || !id.matches("[\\w-]+")) {
      return null;
    }
    Path temporary = division.getRaftStorage().getStorageDir().getTmpDir().toPath();
    return temporary.resolve("snapshot-" + id);
  }

  /** Returns the request header, which names the sender and the recipient. */
  public static RaftRpcRequestProto parties(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    if (message instanceof InstallSnapshotRequestProto install) {
      return install.getServerRequest();
    }
    if (message instanceof StartLeaderElectionRequestProto election) {
      return election.getServerRequest();
    }
    return RaftRpcRequestProto.getDefaultInstance();
  }

  /** Returns the group's division; null if it is unknown, or the server is starting or stopping. */
  private RaftServer.@Nullable Division division(RaftGroupIdProto group) {
    try {
      return server.getDivision(RaftGroupId.valueOf(group.getId()));
    } catch (IOException e) {
      return null;
    }
  }
}
