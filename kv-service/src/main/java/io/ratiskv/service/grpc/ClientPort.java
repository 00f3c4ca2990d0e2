package io.ratiskv.service.grpc;

import io.ratiskv.protocol.Limits;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Security;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

/** The port for clients: TLS, authentication and the limits of a connection. */
public final class ClientPort {
  private static final int MAX_METADATA_BYTES = 8 << 10;
  private static final long HANDSHAKE_SECONDS = 5;

  /** How long a connection stays open without a call. A client always has one. */
  private static final long IDLE_MINUTES = 5;

  private ClientPort() {}

  /** Creates a port without services; without {@code security} in plain text. */
  public static NettyServerBuilder open(InetSocketAddress address, @Nullable Security security) {
    ClientLimits limits = security == null ? ClientLimits.DEFAULT : security.config().limits();
    CancelledStreams.silence();
    UploadProgress uploads = new UploadProgress();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address)
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            // With a fixed window, gRPC sends no pings to find a good one.
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .maxConcurrentCallsPerConnection(Limits.MAX_STREAMS_PER_CONNECTION)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Clients may ping. The server pings too, to find connections that broke silently.
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .keepAliveTime(30, TimeUnit.SECONDS)
            .keepAliveTimeout(10, TimeUnit.SECONDS)
            .addTransportFilter(new Connections(limits.connections()))
            .addStreamTracerFactory(uploads)
            .intercept(uploads)
            .intercept(new Authentication(security));
    Credentials credentials = security == null ? null : security.clients();
    return credentials == null ? builder : builder.sslContext(credentials.listening());
  }

  /** Starts a server. If it can't listen on the address, the exception says which and why. */
  public static void listen(Server server, InetSocketAddress address) throws IOException {
    try {
      server.start();
    } catch (IOException e) {
      String why = Throwables.getRootCause(e).getMessage();
      throw new IOException("can't listen for clients on " + address + ": " + why, e);
    }
  }

  /**
   * Limits the connections of clients, counted from the end of their handshakes. A connection
   * beyond the limit is closed at once; its client tries another server, or tries again.
   */
  static final class Connections extends ServerTransportFilter {
    /**
     * Marks counted connections. gRPC also reports the end of a connection whose handshake never
     * finished.
     */
    private static final Attributes.Key<Boolean> COUNTED = Attributes.Key.create("kv-counted");

    private final int limit;
    private final AtomicInteger open = new AtomicInteger();

    Connections(int limit) {
      this.limit = limit;
    }

    /** gRPC ends a connection for which this throws, and logs the exception, without a stack. */
    @Override
    public Attributes transportReady(Attributes transport) {
      if (open.incrementAndGet() > limit) {
        open.decrementAndGet();
        throw new RuntimeException(
            "this server has " + limit + " connections, the limit set by max-connections",
            null,
            false,
            false) {};
      }
      return transport.toBuilder().set(COUNTED, true).build();
    }

    /** The transport is null, or without our mark, if the connection was never ready. */
    @Override
    public void transportTerminated(@Nullable Attributes transport) {
      if (transport != null && transport.get(COUNTED) != null) {
        open.decrementAndGet();
      }
    }
  }
}
