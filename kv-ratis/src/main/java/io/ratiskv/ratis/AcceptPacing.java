package io.ratiskv.ratis;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelConfig;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.jspecify.annotations.Nullable;

/**
 * Makes a listening channel accept a few connections per turn of the event loops that serve them.
 * The others wait in the kernel's backlog.
 *
 * <p>A TLS handshake takes several turns. If a thousand started together, all would finish last,
 * and the requests of connected clients would wait behind them. Used only by the accepting thread.
 */
final class AcceptPacing extends ChannelInboundHandlerAdapter {
  /** One for each core, because the handshakes are spread over the event loops. */
  private static final int CONNECTIONS_PER_TURN =
      Math.max(2, Runtime.getRuntime().availableProcessors());

  private @Nullable Channel last;

  @Override
  @SuppressWarnings("deprecation") // The replacement would need the channel's allocator type.
  public void handlerAdded(ChannelHandlerContext context) {
    context.channel().config().setOption(ChannelOption.MAX_MESSAGES_PER_READ, CONNECTIONS_PER_TURN);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    last = (Channel) accepted;
    context.fireChannelRead(accepted);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    Channel connection = last;
    last = null;
    if (connection != null) {
      ChannelConfig port = context.channel().config();
      port.setAutoRead(false);
      try {
        // A task without a delay could run before the loop polls its connections again.
        var _ =
            connection.eventLoop().schedule(() -> port.setAutoRead(true), 1, TimeUnit.MILLISECONDS);
      } catch (IllegalStateException | RejectedExecutionException e) {
        // The connection has no running event loop.
        port.setAutoRead(true);
      }
    }
    context.fireChannelReadComplete();
  }
}
