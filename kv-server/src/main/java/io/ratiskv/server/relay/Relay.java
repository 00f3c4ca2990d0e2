package io.ratiskv.server.relay;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.Raft;
import io.ratiskv.server.grpc.RelayMemory;
import io.ratiskv.service.metrics.Metrics;
import io.ratiskv.service.security.Authentication;
import io.ratiskv.service.security.CallOrigin;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Principal;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Forwards calls that have the {@link Headers#RELAY} header to the leader. Runs after
 * authentication, and forwards the caller's identity, its origin and the expected epoch, but no
 * other header. So a client cannot choose its identity, and a call is never relayed twice.
 *
 * <p>Each client connection gets a dedicated connection to the leader, and both close together. The
 * port's limits on connections and streams therefore also bound the relay. The relay keeps no other
 * state: sessions, timeouts and failover work between the client and the leader.
 */
public final class Relay extends ServerTransportFilter implements ServerInterceptor {
  /**
   * The feature level from which a leader applies the caller's permissions instead of this
   * server's. A server that started before its peers can still follow a leader below it.
   */
  private static final int CALLER_LEVEL = 4;

  private static final Attributes.Key<Upstream> UPSTREAM = Attributes.Key.create("kv-upstream");

  /** Methods that are never relayed, because they apply to the server that receives them. */
  private static final Set<MethodDescriptor<?, ?>> LOCAL =
      Set.of(
          AdminGrpc.getGetStatusMethod(),
          AdminGrpc.getGetMemberStatusesMethod(),
          AdminGrpc.getTakeSnapshotMethod(),
          AdminGrpc.getReadLogMethod(),
          AdminGrpc.getGetBootstrapStateMethod());

  private final Raft raft;
  private final @Nullable Credentials credentials;
  private final PeerGate gate;
  private final Counter calls;
  private final FileDescriptors.Quota descriptors = FileDescriptors.PROCESS.quota("the relay");

  /**
   * Creates the relay of one server.
   *
   * @param credentials for the leader's client port; null for plaintext
   */
  public Relay(
      Raft raft, @Nullable Credentials credentials, PeerGate gate, PrometheusRegistry metrics) {
    this.raft = raft;
    this.credentials = credentials;
    this.gate = gate;
    this.calls =
        Metrics.counter(
            metrics,
            "ratiskv_relayed_calls_total",
            "Client streams, scans, watches and admin calls that were relayed to the leader.");
  }

  @Override
  public Attributes transportReady(Attributes connection) {
    return connection.toBuilder().set(UPSTREAM, new Upstream()).build();
  }

  @Override
  public void transportTerminated(@Nullable Attributes connection) {
    Upstream upstream = connection == null ? null : connection.get(UPSTREAM);
    if (upstream != null) {
      upstream.end();
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Upstream upstream = call.getAttributes().get(UPSTREAM);
    boolean isWanted =
        headers.containsKey(Headers.RELAY) && !LOCAL.contains(call.getMethodDescriptor());
    Leader leader = isWanted && !raft.isLeader() ? raft.leader() : null;
    Principal caller = Authentication.caller();
    if (upstream == null || leader == null || !mayRelay(leader, caller) || !upstream.reserve()) {
      return next.startCall(call, headers);
    }
    calls.inc();
    Metadata forwarded = new Metadata();
    forwarded.put(Headers.CALLER, caller.id());
    CallOrigin.of(call, headers).addTo(forwarded);
    forwarded.merge(headers, Set.of(Headers.EPOCH));
    return RelayedCall.start(
        call,
        options -> upstream.newCall(leader, call.getMethodDescriptor(), options),
        forwarded,
        leader);
  }

  /**
   * Returns whether a call can be relayed. An authenticated call also needs {@link #CALLER_LEVEL}.
   */
  private boolean mayRelay(Leader leader, Principal caller) {
    return !leader.getEndpoint().isEmpty()
        && gate.allows(leader.getServer())
        && (caller.equals(Principal.NOBODY) || raft.state().featureLevel() >= CALLER_LEVEL);
  }

  /** The connection to the leader for one client connection. */
  private final class Upstream {
    private @Nullable ManagedChannel channel;
    private Leader target = Leader.getDefaultInstance();
    private boolean hasDescriptor;
    private boolean hasEnded;

    /** Reserves the connection's file descriptor. Returns false if there is none. */
    synchronized boolean reserve() {
      hasDescriptor = hasDescriptor || (!hasEnded && descriptors.tryAcquire());
      return hasDescriptor;
    }

    /** Closes the channel for the last time, and releases its file descriptor. */
    synchronized void end() {
      close();
      if (hasDescriptor) {
        descriptors.release();
      }
      hasDescriptor = false;
      hasEnded = true;
    }

    synchronized <Q, A> ClientCall<Q, A> newCall(
        Leader leader, MethodDescriptor<Q, A> method, CallOptions options) {
      if (channel == null || !leader.equals(target)) {
        close();
        channel = connect(leader.getEndpoint());
        target = leader;
      }
      // A new call does not wait for the backoff after an earlier connection failure.
      channel.resetConnectBackoff();
      return EncodingCall.on(channel, method, options);
    }

    /** Shuts the channel down gracefully. Calls continue unless their client has disconnected. */
    synchronized void close() {
      if (channel != null) {
        channel.shutdown();
      }
    }
  }

  private ManagedChannel connect(String endpoint) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(ServerNames.target(endpoint))
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            .flowControlWindow(RelayMemory.WINDOW_BYTES)
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(5, TimeUnit.SECONDS);
    return (credentials == null ? builder.usePlaintext() : builder.sslContext(credentials.asking()))
        .build();
  }
}
