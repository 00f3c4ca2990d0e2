package io.ratiskv.redis;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/**
 * Finds out whether a client whose input has ended still receives replies.
 *
 * <p>TCP reports the same for a script that has closed its sending side as for a client that has
 * timed out and closed its socket. But a closed socket responds to data with a reset, which fails
 * the next send. So this handler sends one byte of the next reply, and the rest after a delay. It
 * then removes itself. Confined to the event loop.
 */
final class ReceiverCheck extends ChannelOutboundHandlerAdapter {
  /** The longest round trip of a reset. It is well below the 500 ms for which socat waits. */
  private static final long RESET_MILLIS = 100;

  private final Runnable onPassed;
  private boolean awaitsReset;

  /** Creates a check that either runs the action or closes the connection. */
  ReceiverCheck(Runnable onPassed) {
    this.onPassed = onPassed;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // A write that fails closes the connection.
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (!awaitsReset && message instanceof ByteBuf reply && reply.isReadable()) {
      awaitsReset = true;
      context.writeAndFlush(reply.readRetainedSlice(1));
      context.executor().schedule(() -> finish(context), RESET_MILLIS, TimeUnit.MILLISECONDS);
    }
    context.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (!awaitsReset) {
      context.flush();
    }
  }

  private void finish(ChannelHandlerContext context) {
    context.flush();
    if (context.channel().isActive()) {
      context.pipeline().remove(this);
      onPassed.run();
    }
  }
}
