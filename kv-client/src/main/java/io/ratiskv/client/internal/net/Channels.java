package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.ServerNames;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.LoadBalancerRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections to servers. Thread-safe.
 *
 * @param tls null for plain text
 */
public record Channels(@Nullable TlsFiles tls) {
  /** In plain text. */
  public static final Channels PLAIN = new Channels(null);

  /** The least that gRPC allows; the server must permit it. */
  private static final long KEEP_ALIVE_SECONDS = 10;

  private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;

  public boolean hasTls() {
    return tls != null;
  }

  /**
   * Opens a channel with a TCP connection of its own.
   *
   * @param loop of the {@link NetworkThreads}
   * @throws UncheckedIOException if a TLS file can't be used
   */
  public ManagedChannel open(Endpoint endpoint, EventLoop loop) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(ServerNames.target(endpoint.toString()))
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(Limits.MAX_MESSAGE_BYTES)
            // Fixed, because gRPC would otherwise measure it with a ping for each message.
            .flowControlWindow(Limits.MAX_MESSAGE_BYTES)
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    return NetworkThreads.open(
        tls == null ? builder.usePlaintext() : builder.sslContext(tls.context()), loop);
  }

  /**
   * Fails if gRPC can't find its own parts, rather than letting each call wait for its deadline.
   *
   * @throws IllegalStateException with the remedy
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

  /** Reads the files for TLS on this thread: later, that of a connection would do it. */
  void prepare() {
    try {
      if (tls != null) {
        var unused = tls.context();
      }
    } catch (UncheckedIOException e) {
      // So will the first connection, and say why.
    }
  }
}
