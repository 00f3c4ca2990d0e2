package io.ratiskv.redis;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.internal.OperatorCalls;
import io.ratiskv.redis.lua.Lua;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a cluster to Redis clients. Anyone who can connect has the permissions of the Ratis KV
 * client that the server was given.
 */
public final class RedisServer implements AutoCloseable {
  /** The maximum number of concurrent connections. */
  public static final int MAX_CONNECTIONS = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(RedisServer.class);
  private static final int BACKLOG = 511;
  private static final long STOP_SECONDS = 5;

  /**
   * A single thread reads commands, calls the cluster, receives the results and replies, so there
   * are no handoffs between threads.
   */
  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, new Threads(), NioIoHandler.newFactory());

  private final ChannelGroup connections = new DefaultChannelGroup(loop.next());
  private final ReplyTurns replyTurns = new ReplyTurns(this, loop);
  private final LongAdder commands = new LongAdder();

  /** The time at which each warning was last logged, from {@link System#nanoTime}. */
  private final Map<String, Long> warnings = new HashMap<>();

  private final long maxHeldBytes;
  private long heldBytes;

  private final AsyncKvClient kv;
  private final Listings listings;
  private final Executor executor;
  private final boolean allowsFlush;
  private final BooleanSupplier admits;
  private final Runnable onClose;
  private final Channel port;
  private long lastId;

  /**
   * Opens the port like {@link #start}, with an explicit memory limit.
   *
   * @param maxHeldBytes the limit for waiting commands and unsent replies, and separately for
   *     replies that wait for their commit. One listing may take twice as much, and one read three
   *     times
   */
  RedisServer(
      KvClientBuilder client,
      InetSocketAddress address,
      boolean allowsFlush,
      long maxHeldBytes,
      BooleanSupplier admits,
      Runnable onClose)
      throws IOException {
    this.maxHeldBytes = maxHeldBytes;
    this.allowsFlush = allowsFlush;
    this.admits = admits;
    this.onClose = onClose;
    long maxReplyBytes = Math.max(CommandReader.MAX_BYTES, 3 * maxHeldBytes);
    client.maxBufferedReadBytes(maxReplyBytes);
    // WATCH and rounds would conflict with any pending write that their reads overtake.
    OperatorCalls<KvClient, ?> internals = OperatorCalls.get();
    KvClient shared = internals.withReadsAfterAllWrites(client.callbackExecutor(loop).build());
    kv = shared.async();
    AsyncKvClient independent = internals.withIndependentReads(shared).async();
    listings = new Listings(independent, loop, maxHeldBytes / 4, 2 * maxHeldBytes);
    executor = new Executor(shared, loop, new ReplyBudget(maxHeldBytes, maxReplyBytes));
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, Backlog.UNSENT)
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
          "can't listen on " + address + ": " + bound.cause().getMessage(), bound.cause());
    }
  }

  /**
   * Starts a server that listens on the given address.
   *
   * @param client the builder of the client for the cluster; its callback executor and its limit on
   *     buffered reads are replaced
   * @param allowsFlush whether FLUSHDB and FLUSHALL delete all keys; otherwise they fail
   * @throws IOException if the address cannot be bound
   */
  public static RedisServer start(
      KvClientBuilder client, InetSocketAddress address, boolean allowsFlush) throws IOException {
    return start(client, address, allowsFlush, () -> true, () -> {});
  }

  /**
   * Starts a server like {@link #start(KvClientBuilder, InetSocketAddress, boolean)}, with a
   * further limit on its connections. Both callbacks run on the server's thread, and must not
   * block.
   *
   * @param admits called for each new connection; returns false to refuse it
   * @param onClose called when an admitted connection has closed
   */
  public static RedisServer start(
      KvClientBuilder client,
      InetSocketAddress address,
      boolean allowsFlush,
      BooleanSupplier admits,
      Runnable onClose)
      throws IOException {
    long maxHeldBytes = Runtime.getRuntime().maxMemory() / 8;
    return new RedisServer(client, address, allowsFlush, maxHeldBytes, admits, onClose);
  }

  private void connect(Channel channel) {
    if (!tryAdmit() && !(closeOldestAbandoned() && tryAdmit())) {
      channel
          .writeAndFlush(
              ByteBufUtil.writeAscii(channel.alloc(), "-ERR max number of clients reached\r\n"))
          .addListener(ChannelFutureListener.CLOSE);
      return;
    }
    channel.closeFuture().addListener(closed -> onClose.run());
    connections.add(channel);
    lastId++;
    channel.pipeline().addLast(new CommandReader(), new Connection(this, channel, lastId));
  }

  private boolean tryAdmit() {
    return connections.size() < MAX_CONNECTIONS && admits.getAsBoolean();
  }

  /**
   * Closes a connection that may be abandoned, and returns whether there was one. Clients that time
   * out and reconnect during an outage would otherwise fill the port.
   */
  private boolean closeOldestAbandoned() {
    Optional<Connection> oldest =
        handlers().filter(Connection::mayBeAbandoned).min(Comparator.comparingLong(Connection::id));
    oldest.ifPresent(connection -> {
      warn(
          "Closed the connection from {} before its last reply: its input has ended, and the"
              + " port is at its limit of connections",
          connection.address());
      connection.close();
    });
    return oldest.isPresent();
  }

  /** Returns the address on which the server listens. */
  public InetSocketAddress address() {
    return (InetSocketAddress) port.localAddress();
  }

  /** Returns the number of open connections. */
  public int connections() {
    return connections.size();
  }

  /** Returns the number of commands received. */
  public long commands() {
    return commands.sum();
  }

  void countCommand() {
    commands.increment();
  }

  AsyncKvClient client() {
    return kv;
  }

  Executor executor() {
    return executor;
  }

  Stream<Connection> handlers() {
    return connections.stream()
        .map(channel -> channel.pipeline().get(Connection.class))
        .filter(Objects::nonNull);
  }

  /** Returns the reply text of CLIENT LIST: one line per connection. */
  String describe() {
    return handlers()
        .sorted(Comparator.comparingLong(Connection::id))
        .map(Connection::describe)
        .collect(Collectors.joining());
  }

  boolean allowsFlush() {
    return allowsFlush;
  }

  long maxHeldBytes() {
    return maxHeldBytes;
  }

  long heldBytes() {
    return heldBytes;
  }

  ReplyTurns replyTurns() {
    return replyTurns;
  }

  Listings listings() {
    return listings;
  }

  /** Returns whether the connections hold half of their memory, and should buffer few replies. */
  boolean isShortOfMemory() {
    return heldBytes > maxHeldBytes / 2;
  }

  /** Adjusts the memory held by all connections. Above the limit, closes the largest connection. */
  void hold(long moreBytes) {
    heldBytes += moreBytes;
    if (heldBytes > maxHeldBytes && moreBytes > 0) {
      closeLargest();
    } else if (moreBytes < 0) {
      replyTurns.check();
    }
  }

  /** Closes the connection that holds the most memory. */
  void closeLargest() {
    handlers()
        .max(Comparator.comparingLong(Connection::heldBytes))
        .ifPresent(this::closeForBacklog);
  }

  void closeForBacklog(Connection connection) {
    warn(
        "Closed the connection from {}, which had the largest backlog: pending commands and replies are limited to "
            + maxHeldBytes
            + " bytes for all clients together",
        connection.address());
    connection.close();
  }

  /** Logs a warning at most once a minute, because clients can trigger it at any rate. */
  void warn(String message, Object detail) {
    long now = System.nanoTime();
    Long before = warnings.get(message);
    if (before == null || now - before > TimeUnit.MINUTES.toNanos(1)) {
      warnings.put(message, now);
      LOG.warn(message, detail);
    }
  }

  /** Closes all connections, and closes the client. */
  @Override
  public void close() {
    port.close().awaitUninterruptibly();
    connections.close().awaitUninterruptibly();
    kv.close();
    loop.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  /** Creates threads whose stack suffices for any script, whatever the JVM's default is. */
  private static final class Threads extends DefaultThreadFactory {
    Threads() {
      super("kv-redis", true);
    }

    @Override
    protected Thread newThread(Runnable task, String name) {
      return new FastThreadLocalThread(threadGroup, task, name, Lua.STACK_BYTES);
    }
  }
}
