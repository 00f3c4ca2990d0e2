package io.ratiskv.redis;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.ratiskv.redis.Executor.Work;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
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
 * <p>The size of a value is unknown until it arrives. So the number of concurrent reads follows the
 * size of recent replies, and a large reply that cannot be buffered is dropped and read again.
 *
 * <p>When the client closes its sending side, its complete commands still run, and the connection
 * closes after the last reply. Those that have not started first wait for a {@link ReceiverCheck}:
 * if the client has given up and reconnected, they would overwrite its newer writes.
 *
 * <p>Confined to the event loop.
 */
final class Connection extends SimpleChannelInboundHandler<Call> {
  /**
   * The limit on running and waiting commands. At the limit, the connection stops reading from the
   * socket, unless the client itself is not reading its replies.
   */
  static final int MAX_PENDING = 128;

  /** The target size of the replies to concurrent reads. */
  static final int WINDOW_BYTES = 2 << 20;

  private static final int FIRST_WINDOW = 16;

  /** A reply up to this size is never dropped, and is flushed together with others. */
  private static final int SMALL_BYTES = WINDOW_BYTES / MAX_PENDING;

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private final RedisServer server;
  private final Channel channel;
  private final Backlog backlog;
  private final ReceiverCheck receiverCheck;
  private final long id;
  private final Deque<Call> waiting = new ArrayDeque<>();
  private final Deque<Started> replies = new ArrayDeque<>();
  private Session session = new Session();

  private long waitingBytes;
  private long runningBytes;
  private long heldBytes;
  private int runningReads;

  /** The limit on {@link #runningReads}. */
  private int readWindow = FIRST_WINDOW;

  /** The size of the replies that wait for earlier replies. */
  private long finishedBytes;

  /** The number of commands at the head of {@link #waiting} that have been started before. */
  private int repeats;

  /**
   * Whether the next command's reply was too large to buffer. It then waits for all earlier
   * replies, because it would otherwise be dropped again, and ECHO without ever yielding the loop.
   */
  private boolean mustBeFirst;

  /** Whether the next command waits in {@link ReplyTurns}, and whether its turn has begun. */
  private boolean awaitsTurn;

  private boolean hasTurn;

  /** Whether a command is running that must run exclusively. */
  private boolean isBlocked;

  /** Whether the connection closes once the pending replies have been sent. */
  private boolean isClosing;

  private volatile boolean hasInputEnded;

  /**
   * Whether a write has started since there was last no pending reply. Otherwise reads need not
   * wait for any write. Reads of the two kinds never overlap, because they would lose their order.
   */
  private boolean followsWrites;

  private boolean isAdvancing;
  private boolean willFlush;

  /** A command whose reply has not been written yet. */
  private static final class Started {
    private final Call call;
    private @Nullable Reply reply;

    /** Whether the command will run again, so that its reply is ignored. */
    private boolean isDropped;

    Started(Call call) {
      this.call = call;
    }
  }

  Connection(RedisServer server, Channel channel, long id) {
    this.server = server;
    this.channel = channel;
    this.backlog = new Backlog(channel);
    this.receiverCheck = new ReceiverCheck(channel, this::advance);
    this.id = id;
  }

  RedisServer server() {
    return server;
  }

  boolean isOpen() {
    return channel.isActive();
  }

  /**
   * Returns whether the connection is open although its input has ended. Only sending a reply shows
   * whether the client still waits, or has given up and closed its socket. Thread-safe.
   */
  boolean mayBeAbandoned() {
    return hasInputEnded && isOpen();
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
        "Closed the connection from {}: it sent an HTTP request (POST or Host:), which may be a"
            + " cross-protocol attack from a web page",
        address());
    return closeAfter(Reply.NOTHING);
  }

  /**
   * Closes the connection immediately. Its memory is released from the port's total first, so that
   * no other connection is closed on its account.
   */
  void close() {
    hold(0);
    var _ = channel.close();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Call call) {
    if (waiting.isEmpty() && replies.isEmpty()) {
      receiverCheck.restartClock();
    }
    waiting.add(call);
    waitingBytes += call.bytes();
    advance();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    advance();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      hasInputEnded = true;
      leavePendingWrites();
      // Without a reply to come, unsent ones already hold back the waiting commands.
      if (waiting.size() > repeats && replies.size() + repeats > 0) {
        receiverCheck.start();
      }
      flushSoon();
    }
    context.fireUserEventTriggered(event);
  }

  /** A client that does not wait for its replies may read its writes on another connection. */
  private void leavePendingWrites() {
    // An exclusive command, such as EXEC, may write too.
    if ((followsWrites || isBlocked) && !replies.isEmpty()) {
      server.executor().orderReads();
    }
  }

  /** Repeats the command whose reply has waited for the port's memory. */
  void beginTurn() {
    awaitsTurn = false;
    hasTurn = true;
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
    if (!channel.config().isAutoRead()) {
      // The input of a long script may have ended already.
      receiverCheck.restartClock();
    }
    boolean hasCapacity =
        waiting.size() + replies.size() < MAX_PENDING
            && waitingBytes + runningBytes < CommandReader.MAX_BYTES;
    // Keep reading from a client that does not read its replies: it may be writing its whole
    // pipeline first, and would otherwise deadlock.
    channel.config().setAutoRead(!isClosing && (hasCapacity || !channel.isWritable()));
    if (!hasCapacity) {
      // A close would go unnoticed while the socket is not read.
      leavePendingWrites();
    }
    count();
  }

  /** Updates this connection's part of the port's memory. */
  private void count() {
    if (channel.isActive()) {
      hold(waitingBytes + session.queuedBytes() + finishedBytes + unsentBytes());
    }
  }

  /**
   * Returns the size of the unsent replies. A large reply counts as at most half the port's memory
   * limit, so that one such reply alone does not close its connection.
   */
  private long unsentBytes() {
    long bytes = Math.max(0, backlog.bytes() - server.replyTurns().extraBytes(this));
    return Math.min(bytes, Math.max(Backlog.UNSENT.high(), server.maxHeldBytes() / 2));
  }

  Backlog backlog() {
    return backlog;
  }

  private boolean mayStart(Call call) {
    boolean isItsTurn =
        (call.command().own() == null && !mustBeFirst)
            ? runningReads < (isWrite(call) ? 1 : readWindow)
            : replies.isEmpty();
    return isItsTurn
        && !isBlocked
        && !awaitsTurn
        && (!receiverCheck.isRunning() || repeats > 0)
        && !isClosing
        && replies.size() < MAX_PENDING
        && channel.isWritable();
  }

  /** Returns whether the call writes now. Inside MULTI, a write is only queued. */
  private boolean isWrite(Call call) {
    return call.command().writes() && !session.isInMulti();
  }

  private void start(Call call) {
    mustBeFirst = false;
    followsWrites = isWrite(call) || (followsWrites && !replies.isEmpty());
    if (repeats > 0) {
      repeats--;
    } else {
      server.countCommand();
    }
    int read = isWrite(call) ? 0 : 1;
    runningReads += read;
    runningBytes += call.bytes();
    CompletableFuture<Reply> reply = run(call).exceptionally(Reply::error);
    Started started = new Started(call);
    replies.add(started);
    boolean isExclusive = isBlocked;
    var _ =
        reply.thenAccept(result -> {
          // Write first, because writing the reply to EXEC may run deferred commands.
          finish(started, result);
          runningReads -= read;
          runningBytes -= call.bytes();
          isBlocked &= !isExclusive;
          advance();
        });
  }

  /** Writes a reply, keeps it until the earlier ones are written, or drops it. */
  private void finish(Started started, Reply reply) {
    if (started.isDropped) {
      return;
    }
    Command command = started.call.command();
    boolean isRead = command.own() == null && !command.writes();
    if (isRead) {
      long fitting = Math.min(MAX_PENDING, WINDOW_BYTES / reply.size());
      readWindow = (int) Math.max(1, Math.min(readWindow + 1, fitting));
      if (reply.size() > SMALL_BYTES && !canBuffer(started, reply)) {
        repeatFrom(started);
        return;
      }
    }
    boolean isLarge = reply.size() > WINDOW_BYTES && (isRead || command.name().equals("keys"));
    if (isLarge && !hasTurn && !server.replyTurns().admits(this, reply.size())) {
      awaitsTurn = true;
      repeatFrom(started);
      return;
    }
    started.reply = reply;
    finishedBytes += reply.size();
    write();
    if (hasTurn) {
      hasTurn = false;
      count();
      server.replyTurns().end(this);
      if (server.replyTurns().extraBytes(this) > 0) {
        channel
            .writeAndFlush(Unpooled.EMPTY_BUFFER)
            .addListener(sent -> server.replyTurns().sent(this));
      }
    }
  }

  private boolean canBuffer(Started read, Reply reply) {
    return channel.isWritable()
        && (read.equals(replies.peek())
            || (finishedBytes + reply.size() <= WINDOW_BYTES && !server.isShortOfMemory()));
  }

  /**
   * Returns a read to the waiting commands. The later commands, which are all reads, return too,
   * because they must not see an older state than it does.
   */
  private void repeatFrom(Started read) {
    mustBeFirst = true;
    while (!read.isDropped) {
      Started last = replies.removeLast();
      last.isDropped = true;
      finishedBytes -= last.reply == null ? 0 : last.reply.size();
      waiting.addFirst(last.call);
      waitingBytes += last.call.bytes();
      repeats++;
    }
  }

  /** Executes a command, or queues it inside MULTI. Blocks later commands if it is exclusive. */
  CompletableFuture<Reply> run(Call call) {
    Command command = call.command();
    if (session.meansOtherDatabase() && command.usesDatabase()) {
      return completedFuture(
          session.fail(
              "ERR this connection's last SELECT failed, because there is only database 0; send"
                  + " SELECT 0, and use a key prefix instead of another database"));
    }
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
      CompletableFuture<Reply> reply = server.executor().executeNow(work, followsWrites);
      isBlocked = reply == null;
      return reply == null ? server.executor().executeInRound(work) : reply;
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  /** Writes the completed replies at the head of the queue. */
  private void write() {
    ByteBuf out = null;
    while (!replies.isEmpty() && replies.element().reply != null) {
      Reply reply = requireNonNull(replies.remove().reply);
      finishedBytes -= reply.size();
      out = out == null ? channel.alloc().buffer() : out;
      if (reply.size() > WINDOW_BYTES) {
        // A buffer that grows in steps is copied each time, and needs twice its size meanwhile.
        out.ensureWritable((int) Math.min(reply.size(), out.maxWritableBytes()));
      }
      reply.write(out, session);
    }
    if (out == null) {
      return;
    }
    backlog.add(out.readableBytes(), server.isShortOfMemory());
    if (out.readableBytes() > SMALL_BYTES) {
      channel.writeAndFlush(out).addListener(sent -> count());
    } else {
      var _ = channel.write(out, channel.voidPromise());
    }
    flushSoon();
  }

  /** Schedules one flush for all replies written in this event loop iteration. */
  private void flushSoon() {
    if (willFlush) {
      return;
    }
    willFlush = true;
    channel
        .eventLoop()
        .execute(() -> {
          willFlush = false;
          channel.flush();
          count();
          boolean startsNoMore = isClosing || (hasInputEnded && waiting.isEmpty());
          if (startsNoMore && replies.isEmpty()) {
            // Close only after the buffered replies have been sent.
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
          }
        });
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException)) {
      LOG.warn("a connection failed", cause);
    }
    var _ = context.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    leavePendingWrites();
    waiting.clear();
    replies.forEach(started -> started.isDropped = true);
    replies.clear();
    waitingBytes = 0;
    hold(0);
    server.replyTurns().end(this);
    server.replyTurns().sent(this);
    context.fireChannelInactive();
  }
}
