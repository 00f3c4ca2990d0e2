package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.ServerNames;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.io.grpc.LoadBalancerRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections to servers. Thread-safe.
 *
 * @param tls null for plaintext
 * @param client the value of {@link Headers#CLIENT} in every call; empty for none
 */
public record Channels(@Nullable ClientTlsFiles tls, String client) {
  /** Opens plaintext connections. */
  public static final Channels PLAIN = new Channels(null);

  /** The minimum that gRPC allows. The server must permit pings at this rate. */
  private static final long KEEP_ALIVE_SECONDS = 10;

  private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;

  /** How long a single call waits for an address of a host name, unless that is the last one. */
  private static final int NEXT_ADDRESS_MILLIS = 2000;

  public Channels(@Nullable ClientTlsFiles tls) {
    this(tls, "");
  }

  public boolean hasTls() {
    return tls != null;
  }

  /**
   * Opens a channel with a dedicated TCP connection. Callers open a new channel for each
   * connection, because a failed gRPC channel backs off for a second or more.
   *
   * @param loop an event loop of the {@link NetworkThreads}
   * @throws UncheckedIOException if a TLS file cannot be loaded
   */
  public ManagedChannel open(Endpoint endpoint, EventLoop loop) {
    AtomicInteger untried = new AtomicInteger();
    return open(
        endpoint,
        loop,
        addresses -> {
          untried.set(addresses.size());
          return addresses;
        },
        socket -> {
          if (untried.decrementAndGet() > 0) {
            socket.config().setConnectTimeoutMillis(NEXT_ADDRESS_MILLIS);
          }
        });
  }

  /** Opens a channel that tries the addresses in a given order, and reports each new socket. */
  ManagedChannel open(
      Endpoint endpoint,
      EventLoop loop,
      UnaryOperator<List<InetSocketAddress>> order,
      Consumer<Channel> onSocket) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(ServerNames.target(endpoint.toString()))
            .setNameResolverArg(ServerNames.ORDER, order)
            .channelFactory(() -> {
              Channel socket = new NioSocketChannel();
              onSocket.accept(socket);
              return socket;
            })
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            // A fixed window, because gRPC would otherwise tune it with a ping for each message.
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .keepAliveWithoutCalls(true)
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (!client.isEmpty()) {
      Metadata name = new Metadata();
      name.put(Headers.CLIENT, client);
      builder.intercept(MetadataUtils.newAttachHeadersInterceptor(name));
    }
    return NetworkThreads.open(
        tls == null ? builder.usePlaintext() : builder.sslContext(tls.context()), loop);
  }

  /**
   * Fails if gRPC cannot find its service providers, instead of letting every call time out.
   *
   * @throws IllegalStateException with a message that explains the fix
   */
  public static void checkGrpc() {
    if (LoadBalancerRegistry.getDefaultRegistry().getProvider("pick_first") == null
        || NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns") == null) {
      throw new IllegalStateException(
          "gRPC's META-INF/services files are incomplete because they overwrote each other in an"
              + " uber-jar. Merge them with ServicesResourceTransformer (Maven Shade plugin) or"
              + " mergeServiceFiles() (Gradle Shadow plugin)");
    }
  }

  /** Loads the TLS files, and returns their context; null for plaintext or after a failure. */
  @Nullable Object prepare() {
    try {
      return tls == null ? null : tls.context();
    } catch (UncheckedIOException e) {
      // A new connection will fail in the same way, and report the error.
      return null;
    }
  }
}
