package io.ratiskv.redis;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.CoalescingBufferQueue;
import java.nio.channels.ClosedChannelException;

/**
 * Finds out whether a client whose input has ended still receives replies.
 *
 * <p>TCP reports the same for a script that has closed its sending side as for a client that has
 * timed out and closed its socket. But a closed socket responds to data with a reset, which fails
 * the next send. A proxy needs these two sends to notice, and the port two more to notice that the
 * proxy has closed. So this handler sends the next bytes one at a time, and then removes itself.
 *
 * <p>The pause between them must cover a round trip to the client. A usable timeout exceeds the
 * round trip, so the pause follows how long the client waited before its input ended. A script
 * usually has not waited at all.
 *
 * <p>Making other connections wait for this one would not replace the check, because the client may
 * reconnect to another server. It would also let a script stall their reads for seconds. Confined
 * to the event loop.
 */
final class ReceiverCheck extends ChannelOutboundHandlerAdapter {
  private static final int MAX_PROBES = 4;
  private static final long MIN_PAUSE_NANOS = MILLISECONDS.toNanos(35);

  /** Below the 500 ms of silence after which socat exits. */
  private static final long MAX_PAUSE_NANOS = MILLISECONDS.toNanos(350);

  private final Channel channel;
  private final Runnable onPassed;
  private final CoalescingBufferQueue held;
  private long waitStartNanos;
  private long pauseNanos;
  private boolean isRunning;
  private boolean isProbing;

  /** Creates a check that, once started, either runs the action or closes the connection. */
  ReceiverCheck(Channel channel, Runnable onPassed) {
    this.channel = channel;
    this.onPassed = onPassed;
    this.held = new CoalescingBufferQueue(channel, 0, /* updateWritability= */ true);
  }

  /** Counts the time that the client waits for its replies from now. */
  void restartClock() {
    waitStartNanos = channel.eventLoop().ticker().nanoTime();
  }

  /** Starts the check at the end of the input. A reply must be still to come. */
  void start() {
    long waitedNanos = channel.eventLoop().ticker().nanoTime() - waitStartNanos;
    pauseNanos = Math.clamp(2 * waitedNanos, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
    isRunning = true;
    channel.pipeline().addFirst(this);
  }

  boolean isRunning() {
    return isRunning;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    held.add((ByteBuf) message, promise);
    if (!isProbing && held.readableBytes() > 0) {
      isProbing = true;
      probe(context, MAX_PROBES);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A write that fails closes the connection.
  private void probe(ChannelHandlerContext context, int remaining) {
    if (remaining == 0 || held.readableBytes() <= 1) {
      finish(context);
      return;
    }
    ChannelPromise sent = context.newPromise();
    context.writeAndFlush(held.remove(1, sent), sent);
    context.executor().schedule(() -> probe(context, remaining - 1), pauseNanos, NANOSECONDS);
  }

  private void finish(ChannelHandlerContext context) {
    // Sending can make the channel writable, and the connection may then add a reply.
    while (!held.isEmpty()) {
      held.writeAndRemoveAll(context);
      context.flush();
    }
    if (channel.isActive()) {
      context.pipeline().remove(this);
      isRunning = false;
      onPassed.run();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    held.releaseAndFailAll(context, new ClosedChannelException());
  }
}
