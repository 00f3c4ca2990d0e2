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
 * Executes the commands of one client in their order, and answers in that order.
 *
 * <p>Commands run at the same time where nobody can tell: reads beside reads, a read behind writes,
 * and blind writes behind each other. The client of the store keeps their order. A write begins
 * when the reads before it are answered; they must not see it. Commands that name no keys run
 * alone, since a scan of the store doesn't wait for writes that are under way.
 *
 * <p>Used by the event loop alone.
 */
final class Connection extends SimpleChannelInboundHandler<Call> {
  /**
   * Commands that run, or wait for their turn. Beyond it, the client's next ones stay unread,
   * unless the client is the one that doesn't read.
   */
  static final int MAX_UNANSWERED = 128;

  /** Answers that the client hasn't taken. Beyond it, the next commands wait. */
  static final int MAX_UNSENT_BYTES = 8 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private final RedisServer server;
  private final Channel channel;
  private final long id;
  private final Deque<Call> waiting = new ArrayDeque<>();
  private final Deque<CompletableFuture<Reply>> answers = new ArrayDeque<>();
  private Session session = new Session();

  private long waitingBytes;
  private long runningBytes;
  private long heldBytes;
  private int runningReads;

  /** Whether a command runs that must run alone. */
  private boolean isBlocked;

  /** Whether the connection is closed behind the answers that are under way. */
  private boolean isOver;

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

  /** Forgets all that the client has said. */
  Reply reset() {
    session = new Session();
    return Reply.simple("RESET");
  }

  String address() {
    return String.valueOf(channel.remoteAddress()).replaceFirst(".*/", "");
  }

  /** As in CLIENT LIST. */
  String describe() {
    return "id=%d addr=%s %s\n".formatted(id, address(), session);
  }

  /** What commands and answers that wait take in memory. */
  long heldBytes() {
    return heldBytes;
  }

  private void hold(long bytes) {
    long more = bytes - heldBytes;
    heldBytes = bytes;
    server.hold(more);
  }

  /** The connection is closed behind this answer. */
  Reply end(Reply last) {
    isOver = true;
    return last;
  }

  /** A page in a browser can send lines to any port of its machine, but not without these words. */
  Reply endBrowser() {
    server.warn(
        "Closed the connection from {}: it sent an HTTP request (POST or Host:), which may be a cross-protocol attack from a web page",
        address());
    return end(Reply.NOTHING);
  }

  /**
   * Ends the connection at once. What it holds counts no longer, so nobody else is ended for it.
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

  /** Begins what can begin, and reads on if there is room. */
  private void advance() {
    if (isAdvancing) {
      return;
    }
    isAdvancing = true;
    while (!waiting.isEmpty() && mayBegin(waiting.element())) {
      Call call = waiting.remove();
      waitingBytes -= call.bytes();
      begin(call);
    }
    isAdvancing = false;
    boolean hasRoom =
        waiting.size() + answers.size() < MAX_UNANSWERED
            && waitingBytes + runningBytes < CommandReader.MAX_BYTES;
    // Who doesn't take answers may be one who sends everything before the first answer is read.
    channel.config().setAutoRead(!isOver && (hasRoom || !channel.isWritable()));
    if (channel.isActive()) {
      hold(waitingBytes + session.queuedBytes() + unsentBytes());
    }
  }

  /** A large reply counts up to half the port's limit, so that it is delivered if it is alone. */
  private long unsentBytes() {
    if (channel.isWritable()) {
      return MAX_UNSENT_BYTES + 1 - channel.bytesBeforeUnwritable();
    }
    long bytes = channel.config().getWriteBufferLowWaterMark() + channel.bytesBeforeWritable();
    return Math.max(MAX_UNSENT_BYTES + 1, Math.min(bytes, server.maxHeldBytes() / 2));
  }

  private boolean mayBegin(Call call) {
    boolean isItsTurn =
        call.command().own() == null ? runningReads == 0 || !isWrite(call) : answers.isEmpty();
    return isItsTurn
        && !isBlocked
        && !isOver
        && answers.size() < MAX_UNANSWERED
        && channel.isWritable();
  }

  /** Behind a MULTI nothing is written yet. */
  private boolean isWrite(Call call) {
    return call.command().writes() && !session.isInMulti();
  }

  private void begin(Call call) {
    server.countCommand();
    int read = isWrite(call) ? 0 : 1;
    runningReads += read;
    runningBytes += call.bytes();
    CompletableFuture<Reply> answer = run(call).exceptionally(Reply::error);
    answers.add(answer);
    boolean isAlone = isBlocked;
    var unused =
        answer.thenRun(
            () -> {
              // First, since the answer to EXEC may run commands when it is written.
              write();
              runningReads -= read;
              runningBytes -= call.bytes();
              isBlocked &= !isAlone;
              advance();
            });
  }

  /** Executes a command, or queues it behind a MULTI. Blocks the others if it must run alone. */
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
      CompletableFuture<Reply> answer = server.executor().executeNow(work);
      isBlocked = answer == null;
      return answer == null ? server.executor().executeInRound(work) : answer;
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  /** Writes the answers whose turn it is. */
  private void write() {
    ByteBuf out = null;
    while (!answers.isEmpty() && answers.element().isDone()) {
      out = out == null ? channel.alloc().buffer() : out;
      answers.remove().join().write(out, session);
    }
    if (out != null) {
      var unused = channel.write(out, channel.voidPromise());
      flushSoon();
    }
  }

  /** Answers that come together leave together. */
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
              if (isOver && answers.isEmpty()) {
                // Behind what the client has yet to read.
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
