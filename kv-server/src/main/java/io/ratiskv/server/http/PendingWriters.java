package io.ratiskv.server.http;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.HashSet;
import java.util.Set;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.nio.AbstractNioChannel.NioUnsafe;

/**
 * Detects a caller that no longer waits for the response to its write, as after a timeout. It may
 * read the key on another connection, and must then see that write.
 *
 * <p>A connection is not read while its request runs, so Netty does not report a close. This class
 * asks the kernel whether the socket is readable, which consumes no input and misses no close that
 * has arrived. Any input counts, because a TLS connection starts to close with a message.
 *
 * <p>Confined to the port's event loop, except for {@link #close}.
 */
final class PendingWriters {
  private final Set<Channel> writers = new HashSet<>();
  private final Selector selector;

  PendingWriters() throws IOException {
    selector = Selector.open();
  }

  /** Watches a connection whose write request is complete, until {@link #remove} is called. */
  void add(Channel channel) {
    writers.add(channel);
    try {
      socket(channel).register(selector, SelectionKey.OP_READ);
    } catch (ClosedChannelException ignored) {
      // A closed connection counts without the selector.
    }
  }

  /** Stops watching a connection. Does nothing if it is not watched. */
  void remove(Channel channel) {
    SelectionKey key = writers.remove(channel) ? socket(channel).keyFor(selector) : null;
    if (key != null) {
      key.cancel();
      // Until the next selection, the socket could neither be registered again nor be released.
      var _ = isAnyReadable();
    }
  }

  /** Returns whether the caller of a pending write has closed its connection or sent more. */
  boolean hasAnyContinued() {
    return !writers.isEmpty() && (isAnyReadable() || !writers.stream().allMatch(Channel::isOpen));
  }

  private boolean isAnyReadable() {
    try {
      return selector.selectNow(key -> {}) > 0;
    } catch (IOException e) {
      // This is the safe result: it only makes reads wait.
      return true;
    }
  }

  private static SelectableChannel socket(Channel channel) {
    return ((NioUnsafe) channel.unsafe()).ch();
  }

  /** Releases the selector, once the event loop has stopped. */
  void close() {
    try {
      selector.close();
    } catch (IOException ignored) {
      // The port has closed, so nothing depends on the selector.
    }
  }
}
