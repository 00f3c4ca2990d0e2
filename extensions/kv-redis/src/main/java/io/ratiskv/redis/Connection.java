package io.ratiskv.redis;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.ratiskv.redis.Executor.Work;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the commands of one client in order, and replies in the same order.
 *
 * <p>Commands overlap only where the client cannot observe it: reads with other reads, a read with
 * earlier writes, and blind writes with each other. The Ratis KV client preserves their order. A
 * write starts only after earlier reads have completed, because they must not see it. Connection
 * and keyspace commands run exclusively, because a scan does not wait for in-flight writes.
 *
 * <p>Confined to the event loop.
 */
final class Connection extends SimpleChannelInboundHandler<Call> {
  /**
   * The limit on running and waiting commands. At the limit, the connection stops reading from the
   * socket, unless the client itself is not reading its replies.
   */
  static final int MAX_PENDING = 128;

  /** The limit on buffered replies that the client has not read. Above it, no command starts. */
  static final int MAX_UNSENT_BYTES = 8 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private final RedisServer server;
  private final Channel channel;
  private final long id;
  private final Deque<Call> waiting = new ArrayDeque<>();
  private final Deque<CompletableFuture<Reply>> replies = new ArrayDeque<>();
  private Session session = new Session();

  private long waitingBytes;
  private long runningBytes;
  private long heldBytes;
  private int runningReads;

  /** Whether a command is running that must run exclusively. */
  private boolean isBlocked;

  /** Whether the connection closes once the pending replies have been sent. */
  private boolean isClosing;

  private boolean isAdvancing;
  private boolean willFlush;

  Connection(RedisServer server, Channel channel, long id) {
    this.server = server;
    this.channel = channel;
    this.id = id;
  }

  RedisServer server() {
    return server;
  }

  long id() {
    return id;
  }

  Session session() {
    return session;
  }

  /** Resets the connection's state, for the RESET command. */
  Reply reset() {
    session = new Session();
    return Reply.simple("RESET");
  }

  String address() {
    return String.valueOf(channel.remoteAddress()).replaceFirst(".*/", "");
  }

  /** Returns this connection's line in CLIENT LIST. */
  String describe() {
    return "id=%d addr=%s %s\n".formatted(id, address(), session);
  }

  /** Returns the memory used by waiting commands and unsent replies. */
  long heldBytes() {
    return heldBytes;
  }

  private void hold(long bytes) {
    long more = bytes - heldBytes;
    heldBytes = bytes;
    server.hold(more);
  }

  /** Closes the connection after the given reply has been sent. */
  Reply closeAfter(Reply last) {
    isClosing = true;
    return last;
  }

  /**
   * Closes a connection that sent an HTTP request. A web page can make a browser send lines to any
   * local port, but the request always contains POST or a Host header.
   */
  Reply rejectHttp() {
    server.warn(
        "Closed the connection from {}: it sent an HTTP request (POST or Host:), which may be a cross-protocol attack from a web page",
        address());
    return closeAfter(Reply.NOTHING);
  }

  /**
   * Closes the connection immediately. Its memory is released from the port's total first, so that
   * no other connection is closed on its account.
   */
  void close() {
    hold(0);
    var unused = channel.close();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Call call) {
    waiting.add(call);
    waitingBytes += call.bytes();
    advance();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    advance();
  }

  /** Starts the commands that may start, and keeps reading from the socket while within limits. */
  private void advance() {
    if (isAdvancing) {
      return;
    }
    isAdvancing = true;
    while (!waiting.isEmpty() && mayStart(waiting.element())) {
      Call call = waiting.remove();
      waitingBytes -= call.bytes();
      start(call);
    }
    isAdvancing = false;
    boolean hasCapacity =
        waiting.size() + replies.size() < MAX_PENDING
            && waitingBytes + runningBytes < CommandReader.MAX_BYTES;
    // Keep reading from a client that does not read its replies: it may be writing its whole
    // pipeline first, and would otherwise deadlock.
    channel.config().setAutoRead(!isClosing && (hasCapacity || !channel.isWritable()));
    if (channel.isActive()) {
      hold(waitingBytes + session.queuedBytes() + unsentBytes());
    }
  }

  /**
   * Returns the size of the unsent replies. A large reply counts as at most half the port's memory
   * limit, so that one such reply alone does not close its connection.
   */
  private long unsentBytes() {
    if (channel.isWritable()) {
      return MAX_UNSENT_BYTES + 1 - channel.bytesBeforeUnwritable();
    }
    long bytes = channel.config().getWriteBufferLowWaterMark() + channel.bytesBeforeWritable();
    return Math.max(MAX_UNSENT_BYTES + 1, Math.min(bytes, server.maxHeldBytes() / 2));
  }

  private boolean mayStart(Call call) {
    boolean isItsTurn =
        call.command().own() == null ? runningReads == 0 || !isWrite(call) : replies.isEmpty();
    return isItsTurn
        && !isBlocked
        && !isClosing
        && replies.size() < MAX_PENDING
        && channel.isWritable();
  }

  /** Returns whether the call writes now. Inside MULTI, a write is only queued. */
  private boolean isWrite(Call call) {
    return call.command().writes() && !session.isInMulti();
  }

  private void start(Call call) {
    server.countCommand();
    int read = isWrite(call) ? 0 : 1;
    runningReads += read;
    runningBytes += call.bytes();
    CompletableFuture<Reply> reply = run(call).exceptionally(Reply::error);
    replies.add(reply);
    boolean isExclusive = isBlocked;
    var unused =
        reply.thenRun(
            () -> {
              // Write first, because writing the reply to EXEC may run deferred commands.
              write();
              runningReads -= read;
              runningBytes -= call.bytes();
              isBlocked &= !isExclusive;
              advance();
            });
  }

  /** Executes a command, or queues it inside MULTI. Blocks later commands if it is exclusive. */
  CompletableFuture<Reply> run(Call call) {
    Command command = call.command();
    try {
      Reply queued = session.queue(this, call);
      if (queued != null) {
        return completedFuture(queued);
      }
      if (command.own() != null) {
        isBlocked = true;
        return command.own().run(this, call);
      }
      Work work = new Work(List.of(call), Map.of(), false);
      CompletableFuture<Reply> reply = server.executor().executeNow(work);
      isBlocked = reply == null;
      return reply == null ? server.executor().executeInRound(work) : reply;
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  /** Writes the completed replies at the head of the queue. */
  private void write() {
    ByteBuf out = null;
    while (!replies.isEmpty() && replies.element().isDone()) {
      out = out == null ? channel.alloc().buffer() : out;
      replies.remove().join().write(out, session);
    }
    if (out != null) {
      var unused = channel.write(out, channel.voidPromise());
      flushSoon();
    }
  }

  /** Schedules one flush for all replies written in this event loop iteration. */
  private void flushSoon() {
    if (willFlush) {
      return;
    }
    willFlush = true;
    channel
        .eventLoop()
        .execute(
            () -> {
              willFlush = false;
              channel.flush();
              if (isClosing && replies.isEmpty()) {
                // Close only after the buffered replies have been sent.
                channel
                    .writeAndFlush(Unpooled.EMPTY_BUFFER)
                    .addListener(ChannelFutureListener.CLOSE);
              }
            });
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException)) {
      LOG.warn("a connection failed", cause);
    }
    var unused = context.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    waiting.clear();
    waitingBytes = 0;
    hold(0);
    context.fireChannelInactive();
  }
}
