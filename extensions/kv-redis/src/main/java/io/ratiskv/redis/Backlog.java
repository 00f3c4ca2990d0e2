package io.ratiskv.redis;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.AbstractNioChannel.NioUnsafe;

/** Measures and limits the unsent replies of one connection. Confined to the event loop. */
final class Backlog {
  /** The limit on buffered replies that the client has not read. Above it, no command starts. */
  static final WriteBufferWaterMark UNSENT = new WriteBufferWaterMark(4 << 20, 8 << 20);

  /** Replaces {@link #UNSENT} while the port is short of memory. */
  private static final WriteBufferWaterMark FEW_UNSENT =
      new WriteBufferWaterMark(32 << 10, 64 << 10);

  private final Channel channel;

  /** The size of all replies so far, and how much of it {@link #hasReadMore} last saw sent. */
  private long writtenBytes;

  private long sentBytes;

  Backlog(Channel channel) {
    this.channel = channel;
  }

  /** Counts replies that are about to be written, and adapts the limit to the port's memory. */
  void add(int bytes, boolean isShortOfMemory) {
    writtenBytes += bytes;
    channel.config().setWriteBufferWaterMark(isShortOfMemory ? FEW_UNSENT : UNSENT);
  }

  /** Returns the full size of the replies that are not completely sent. */
  long bytes() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    return unsent == null ? 0 : unsent.totalPendingWriteBytes();
  }

  /** Returns whether the client has a backlog, and has read some since the previous call. */
  boolean hasReadMore() {
    ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
    if (unsent == null || unsent.isEmpty()) {
      return false;
    }
    // The kernel asks for more only when a third of its buffer is free, which can be megabytes.
    ((NioUnsafe) channel.unsafe()).forceFlush();
    long before = sentBytes;
    sentBytes = writtenBytes - bytes() + unsent.currentProgress();
    return sentBytes > before;
  }
}
