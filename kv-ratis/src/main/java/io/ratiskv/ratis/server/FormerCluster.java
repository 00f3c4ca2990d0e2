package io.ratiskv.ratis.server;

import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PortTls;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.transport.PeerRequests;
import io.ratiskv.ratis.storage.Incarnation;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * A cluster that counts this server as a member, although the server's data directory does not
 * belong to it. This happens when a cluster has grown and its first servers lose their disks while
 * their {@code servers} setting lists only themselves: they would bootstrap a second, empty
 * cluster. The only hint is the Raft traffic that the former cluster still sends. An object of this
 * class is such a hint, and has to be verified.
 *
 * @param sender the member that contacted this server
 * @param members all members if the request listed them, as a leader's heartbeats do; else empty
 * @param group the id of the sender's Raft group
 */
public record FormerCluster(String sender, List<Peer> members, UUID group) {
  /** Covers several connection attempts of a leader or a candidate. */
  private static final Duration LISTENING_TIME = Duration.ofSeconds(3);

  /** The result of verifying the claim with its sender. */
  public enum Verdict {
    /** A cluster with this server's cluster name has a quorum, and lists it as a member. */
    CONFIRMED,
    /** The cluster has another name, or no such member. */
    REFUTED,
    /** The sender is unreachable, or has no quorum. */
    UNKNOWN
  }

  /** Returns the sender's cluster if a Raft request treats this server as a member. */
  static Optional<FormerCluster> of(Object request, String self) {
    RaftRpcRequestProto parties = PeerRequests.parties(request);
    // A server that is only being added gets snapshots, and entries marked as initializing.
    boolean isForMember =
        request instanceof RequestVoteRequestProto
            || (request instanceof AppendEntriesRequestProto entries && !entries.getInitializing());
    if (!isForMember || !MemberNames.mayBeOf(parties.getReplyId().toStringUtf8(), self)) {
      return Optional.empty();
    }
    List<CommitInfoProto> listed =
        request instanceof AppendEntriesRequestProto append
            ? append.getCommitInfosList()
            : List.of();
    List<Peer> members =
        listed.stream()
            .map(CommitInfoProto::getServer)
            .map(p -> new Peer(p.getId().toStringUtf8(), p.getClientAddress(), p.getAddress()))
            .sorted(Comparator.comparing(Peer::id))
            .toList();
    UUID group = RaftGroupId.valueOf(parties.getRaftGroupId().getId()).getUuid();
    return Optional.of(new FormerCluster(parties.getRequestorId().toStringUtf8(), members, group));
  }

  /** Returns whether the sender belongs to the cluster with this name and epoch. */
  public boolean isOf(String cluster, long epoch) {
    return Incarnation.raftGroup(cluster, epoch).getUuid().equals(group);
  }

  /** Returns how this server can join that cluster, for error messages. */
  public String remedy() {
    String list = members.stream().map(Peer::toString).collect(Collectors.joining(","));
    return "set servers to "
        + (members.isEmpty() ? "its current members" : list)
        + " and run 'kv rejoin'";
  }

  /**
   * Listens on the peer port for a few seconds, before the server bootstraps a cluster. Rejects all
   * requests.
   *
   * @param check verifies a claim, on the calling thread
   * @return a cluster whose claim is confirmed, or that keeps repeating a claim that cannot be
   *     verified, as one without a quorum does
   * @throws IOException if the port is in use, or the thread is interrupted
   */
  public static Optional<FormerCluster> listen(
      RaftConfig config, Function<FormerCluster, Verdict> check) throws IOException {
    BlockingQueue<FormerCluster> found = new ArrayBlockingQueue<>(1);
    RaftConfig.Port port = config.peerPort();
    String self = config.self().id();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(port.host(), port.number()))
            .maxInboundMessageSize(2 * RaftSettings.MAX_LOG_ENTRY_BYTES)
            .addService(new RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase() {})
            .intercept(new Rejection(request -> of(request, self).ifPresent(found::offer)));
    PortTls credentials = port.tls();
    if (credentials != null) {
      builder.sslContext(credentials.serverContext());
    }
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw new IOException("can't listen on " + port + ": " + e.getMessage(), e);
    }
    try {
      try {
        return await(found, check, LISTENING_TIME);
      } finally {
        server.shutdownNow().awaitTermination();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while listening for an existing cluster");
    }
  }

  /** Listens for one period, and for a second one if the first had an unverifiable claim. */
  static Optional<FormerCluster> await(
      BlockingQueue<FormerCluster> claims, Function<FormerCluster, Verdict> check, Duration period)
      throws InterruptedException {
    boolean isSuspected = false;
    for (boolean isRepeated : List.of(false, true)) {
      long end = System.nanoTime() + period.toNanos();
      for (long left = period.toNanos(); left > 0; left = end - System.nanoTime()) {
        FormerCluster claim = claims.poll(left, TimeUnit.NANOSECONDS);
        Verdict verdict = claim == null ? Verdict.REFUTED : check.apply(claim);
        if (verdict == Verdict.CONFIRMED || (verdict == Verdict.UNKNOWN && isRepeated)) {
          return Optional.ofNullable(claim);
        }
        isSuspected |= verdict == Verdict.UNKNOWN;
      }
      if (!isSuspected) {
        break;
      }
    }
    return Optional.empty();
  }

  /** Reads the first request of each call, and fails the call. */
  private record Rejection(Consumer<Object> requests) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      call.request(1);
      return new ServerCall.Listener<>() {
        @Override
        public void onMessage(Q request) {
          requests.accept(request);
          call.close(Status.UNAVAILABLE.withDescription("this server has no data"), new Metadata());
        }
      };
    }
  }

  /**
   * Reports a former cluster that reaches a running server. Only a leader counts, and only if it
   * lists this server's address: a cluster may also reach a reused IP address.
   *
   * @param group the Raft group that the server runs
   */
  record Watch(Peer self, RaftGroupId group, Consumer<FormerCluster> listener)
      implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        @Override
        public void onMessage(Q request) {
          ByteString addressed = PeerRequests.parties(request).getRaftGroupId().getId();
          if (!addressed.equals(group.toByteString())) {
            of(request, self.id()).filter(former -> former.lists(self)).ifPresent(listener);
          }
          super.onMessage(request);
        }
      };
    }
  }

  private boolean lists(Peer self) {
    return members.stream()
        .anyMatch(
            each -> MemberNames.mayBeOf(each.id(), self.id()) && each.raft().equals(self.raft()));
  }
}
