package io.ratiskv.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.bootstrap.PeerAdminClient;
import io.ratiskv.server.monitor.OtherMembers;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.service.metrics.Metrics;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SharedLimit;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import org.apache.ratis.thirdparty.io.netty.bootstrap.ServerBootstrap;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFuture;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInitializer;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpDecoderConfig;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http.HttpServerCodec;
import org.apache.ratis.thirdparty.io.netty.handler.flow.FlowControlHandler;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.timeout.IdleStateHandler;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server, for metrics, health, status and the data API. It starts before the server joins
 * its cluster: until then the server is alive and not ready.
 *
 * <p>Connections and concurrent data requests are limited, so HTTP clients cannot overload the
 * server.
 *
 * <p>It uses Netty's HTTP codec, which comes with gRPC. The JDK's server rejects many unencoded
 * characters in URLs, drops a request after 20 s, and needs a thread per slow client.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed close needs no handling.
public final class HttpServer implements AutoCloseable {
  static final Answer HTML =
      Answer.html(
          resource("status.html")
              .replace("// keys.js and editor.js\n", resource("keys.js") + resource("editor.js")));

  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  private static final String ALIVE = "/livez";
  private static final String READY = "/readyz";
  private static final List<String> PAGES =
      List.of("/", "/cluster", ALIVE, "/metrics", READY, "/status");

  /**
   * Exceeds the limits for data requests, waiting uploads and streams together, with their
   * reserves, so a probe can always connect.
   */
  private static final int MAX_CONNECTIONS = 256;

  /** The maximum number of data requests in progress, from their headers to their response. */
  private static final int MAX_CALLS = 64;

  private static final int RESERVED_CALLS = 12;

  /** Includes spare threads, so that probes are served even when data requests are at the limit. */
  private static final int THREADS = MAX_CALLS + RESERVED_CALLS + 8;

  /**
   * Large enough for a URL with two long keys, and for cookies that other applications have set.
   */
  private static final int MAX_HEAD_BYTES = 64 << 10;

  final PendingWriters writers = new PendingWriters();
  private final NioEventLoopGroup loop =
      new NioEventLoopGroup(1, DaemonThreads.named("kv-http-net"));
  final HttpConnections connections =
      new HttpConnections(
          loop.next(), MAX_CONNECTIONS, FileDescriptors.PROCESS.quota("the HTTP port"));
  final SharedLimit permits = new SharedLimit(MAX_CALLS, RESERVED_CALLS);

  /** Limits the large request bodies in progress. A write copies its value several times. */
  final UploadMemory uploads = new UploadMemory(MemoryShare.HTTP_UPLOADS.bytes(), MAX_CALLS);

  /** The bytes of large responses that may still wait for their clients. */
  final AtomicLong unsentAllowance =
      new AtomicLong(MemoryShare.HTTP_UNSENT.of(PlatformDependent.maxDirectMemory()));

  /**
   * Runs the handlers. A connection has one request at a time, but requests of closed connections
   * stay queued, so the queue needs its own bound.
   */
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          30,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_CONNECTIONS),
          DaemonThreads.forRequests("kv-http"));

  final Security security;
  private final HttpAccess access;
  private final long idleMillis;
  private final ClusterStatus cluster;
  private final Channel port;
  private volatile String start = "reading data";
  private volatile @Nullable StatusReport view;
  private volatile @Nullable HttpData data;
  private volatile boolean awaitsData;

  /**
   * Creates a server and starts listening.
   *
   * @param idleTimeout the idle timeout while a request is expected. A client that stops reading is
   *     disconnected after twice this time
   */
  HttpServer(InetSocketAddress address, Security security, List<String> hosts, Duration idleTimeout)
      throws IOException {
    this.security = security;
    access =
        new HttpAccess(
            security, address.getAddress().isLoopbackAddress(), Set.of(ALIVE, READY), hosts);
    idleMillis = idleTimeout.toMillis();
    // These calls accept a server of any cluster, so that the page can report different epochs.
    cluster = new ClusterStatus(new OtherMembers(new PeerAdminClient(security.asking())::status));
    threads.allowCoreThreadTimeOut(true);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    connect(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    port = bound.channel();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(
          "can't listen for HTTP on " + address + ": " + bound.cause().getMessage(), bound.cause());
    }
  }

  /**
   * Creates a server and starts listening.
   *
   * @throws IOException if the address cannot be bound; the message names it
   */
  public static HttpServer open(InetSocketAddress address, Security security, List<String> hosts)
      throws IOException {
    return new HttpServer(address, security, hosts, Duration.ofSeconds(30));
  }

  private void connect(Channel channel) {
    if (!connections.admit(channel)) {
      channel.close();
      return;
    }
    channel
        .pipeline()
        .addLast(new IdleStateHandler(true, 0, idleMillis, idleMillis, TimeUnit.MILLISECONDS));
    SSLEngine tls = access.tls(channel);
    if (tls != null) {
      channel.pipeline().addLast(new SslHandler(tls));
    }
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(
                new HttpDecoderConfig()
                    .setMaxInitialLineLength(MAX_HEAD_BYTES)
                    .setMaxHeaderSize(MAX_HEAD_BYTES)),
            // Holds back pipelined requests until the current one has its response.
            new FlowControlHandler(),
            new HttpConnection(this, channel));
  }

  /** Sets the startup progress message, which is reported until the service is running. */
  public void starting(String why) {
    start = why;
  }

  /** Sets the source of status, readiness and metrics, which ends the startup phase. */
  public void show(StatusReport service) {
    view = service;
  }

  /**
   * Makes {@code /readyz} fail until {@link #serve}, which the process calls after its other ports.
   */
  public void awaitData() {
    awaitsData = true;
  }

  /** Sets the handler for {@code /kv/} requests. */
  public void serve(HttpData answers) {
    data = answers;
    awaitsData = false;
  }

  /** Queues a request for a handler thread, or responds with 503 if the queue is full. */
  void handle(NettyCall call) {
    try {
      threads.execute(() -> answer(call));
    } catch (RejectedExecutionException e) {
      call.answer(Answer.text(503, "not applied: too many requests are queued; retry later"));
    }
  }

  private void answer(NettyCall call) {
    try {
      Answer refusal = access.refusal(call);
      HttpData answers = data;
      if (refusal != null) {
        call.answer(refusal);
      } else if (!call.isForData()) {
        call.answer(page(call));
      } else if (answers != null) {
        answers.handle(call);
      } else {
        call.answer(
            Answer.text(
                503,
                view == null || awaitsData
                    ? "starting: " + start
                    : "this port does not serve the data API"));
      }
    } catch (RuntimeException e) {
      LOG.error("failed to handle an HTTP request", e);
      call.answer(internalError());
    } catch (Error e) {
      // Respond even now, because only a response releases the request's permit.
      call.answer(internalError());
      throw e;
    }
  }

  private static Answer internalError() {
    return Answer.text(500, "internal error; see the server's log");
  }

  private Answer page(NettyCall call) {
    if (!PAGES.contains(call.path())) {
      return Answer.text(404, "not found; the pages are " + String.join(", ", PAGES));
    }
    if (!List.of("GET", "HEAD").contains(call.method())) {
      return Answer.text(405, "only GET and HEAD are supported").with("Allow", "GET, HEAD");
    }
    StatusReport service = view;
    return switch (call.path()) {
      case "/" -> HTML;
      // Liveness must not depend on other servers: without a quorum, restarting this server would
      // only make things worse.
      case ALIVE -> Answer.text(200, "alive");
      default ->
          service == null ? Answer.text(503, "starting: " + start) : page(call.path(), service);
    };
  }

  private Answer page(String path, StatusReport service) {
    ServerStatus status = service.now();
    return switch (path) {
      case READY ->
          awaitsData && status.getReady()
              ? Answer.text(503, "starting: opening the ports for clients")
              : Answer.text(status.getReady() ? 200 : 503, status.getReadiness());
      case "/status" -> Answer.json(StatusJson.of(status).toString());
      case "/cluster" -> Answer.json(cluster.ask(status, service.raft().endpoints()));
      default ->
          new Answer(200, Metrics.TEXT_TYPE, Metrics.text(service.metrics()).getBytes(UTF_8));
    };
  }

  private static String resource(String name) {
    try (InputStream in = HttpServer.class.getResourceAsStream("page/" + name)) {
      return new String(requireNonNull(in, name).readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  int port() {
    return ((InetSocketAddress) port.localAddress()).getPort();
  }

  @Override
  public void close() {
    port.close().awaitUninterruptibly();
    connections.close();
    threads.shutdownNow();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    writers.close();
  }
}
