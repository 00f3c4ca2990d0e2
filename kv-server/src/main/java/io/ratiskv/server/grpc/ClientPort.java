package io.ratiskv.server.grpc;

import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.ratis.GrpcConnections;
import io.ratiskv.service.security.Authentication;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SharedLimit;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;

/** Configures the client port: TLS, authentication and connection limits. */
public final class ClientPort {
  private static final int MAX_METADATA_BYTES = 8 << 10;
  private static final long HANDSHAKE_SECONDS = 5;

  /**
   * How long a connection may stay open without a call. Clients probe their standby connections
   * more often.
   */
  private static final long IDLE_MINUTES = 5;

  private ClientPort() {}

  /**
   * Returns a server builder without services, which {@link #build} completes. It uses plaintext if
   * {@code security} is null.
   */
  public static NettyServerBuilder open(InetSocketAddress address, @Nullable Security security) {
    long bytes = MemoryShare.ARRIVING_REQUESTS.of(PlatformDependent.maxDirectMemory());
    return open(address, security, new RequestMemory(bytes));
  }

  static NettyServerBuilder open(
      InetSocketAddress address, @Nullable Security security, RequestMemory requests) {
    ClientLimits limits = security == null ? ClientLimits.DEFAULT : security.config().limits();
    CancelledStreams.silence();
    UploadGate.Port gates = new UploadGate.Port(requests);
    UploadProgress uploads = new UploadProgress(gates);
    Connections connections = new Connections(limits.connections());
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            // A fixed window disables the pings that gRPC uses to tune flow control.
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .maxConcurrentCallsPerConnection(Limits.MAX_STREAMS_PER_CONNECTION)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Allow client keepalives. The server also pings, to detect dead connections.
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .keepAliveTime(30, TimeUnit.SECONDS)
            .keepAliveTimeout(10, TimeUnit.SECONDS)
            .addTransportFilter(connections)
            .addStreamTracerFactory(new StreamReset())
            .addStreamTracerFactory(uploads)
            .intercept(uploads)
            .intercept(connections)
            .intercept(new Authentication(security));
    GrpcConnections.limit(builder, FileDescriptors.PROCESS.quota("the client port"));
    GrpcConnections.onAccept(builder, gates::add);
    Credentials credentials = security == null ? null : security.clients();
    if (credentials == null) {
      return builder;
    }
    GrpcConnections.pace(builder);
    GrpcConnections.onAccept(builder, credentials::closeWhenInvalid);
    return builder.sslContext(credentials.serverContext());
  }

  /** Builds the server of these services, with the {@link FieldLimit} on each of their requests. */
  public static Server build(NettyServerBuilder port, ServerServiceDefinition... services) {
    for (ServerServiceDefinition service : services) {
      port.addService(FieldLimit.on(service));
    }
    // The interceptor that is added last runs first.
    return port.intercept(new FieldLimit()).build();
  }

  /** Starts a server. If it cannot bind, the exception names the address and the cause. */
  public static void listen(Server server, InetSocketAddress address) throws IOException {
    try {
      server.start();
    } catch (IOException e) {
      String why = Throwables.getRootCause(e).getMessage();
      throw new IOException("can't listen for clients on " + address + ": " + why, e);
    }
  }

  /**
   * Limits the number of client connections, counting each once its handshake completes. A
   * connection over the limit is closed immediately; its client retries or tries another server. An
   * eighth more is the reserve of a {@link SharedLimit}.
   *
   * <p>A relayed client needs a second connection for its watches and scans. So as many connections
   * again are exempt from the limit, from their first relayed call on.
   */
  static final class Connections extends ServerTransportFilter implements ServerInterceptor {
    /**
     * Marks counted connections, because gRPC also reports the termination of connections whose
     * handshake never completed.
     */
    private static final Attributes.Key<Slot> SLOT = Attributes.Key.create("kv-counted");

    private static final class Slot {
      final Principal principal;
      boolean isExempt;
      boolean isReleased;

      Slot(Principal principal) {
        this.principal = principal;
      }
    }

    private final int limit;
    private final SharedLimit counted;

    /** Guarded by this object, as are the slots. */
    private int exempt;

    Connections(int limit) {
      this.limit = limit;
      this.counted = new SharedLimit(limit, (limit + 7) / 8);
    }

    /** Throws if the limit is reached; gRPC then closes the connection and logs the message. */
    @Override
    public Attributes transportReady(Attributes transport) {
      Principal principal =
          Principal.ofSession(transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
              .orElse(Principal.NOBODY);
      if (!counted.tryAcquire(principal, 1)) {
        throw new RuntimeException(
            "this server has " + limit + " connections, the limit set by max-connections",
            null,
            false,
            false) {};
      }
      return transport.toBuilder().set(SLOT, new Slot(principal)).build();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      if (headers.containsKey(Headers.RELAY) || headers.containsKey(Headers.CALLER)) {
        exemptIfPossible(call.getAttributes().get(SLOT));
      }
      return next.startCall(call, headers);
    }

    private synchronized void exemptIfPossible(@Nullable Slot slot) {
      if (slot != null && !slot.isExempt && !slot.isReleased && exempt < limit) {
        slot.isExempt = true;
        exempt++;
        counted.release(slot.principal, 1);
      }
    }

    /** Releases a connection's slot. A connection that was never ready has none. */
    @Override
    public synchronized void transportTerminated(@Nullable Attributes transport) {
      Slot slot = transport == null ? null : transport.get(SLOT);
      if (slot == null) {
        return;
      }
      slot.isReleased = true;
      if (slot.isExempt) {
        exempt--;
      } else {
        counted.release(slot.principal, 1);
      }
    }
  }
}
