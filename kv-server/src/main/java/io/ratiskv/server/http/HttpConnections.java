package io.ratiskv.server.http;

import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.group.ChannelGroup;
import org.apache.ratis.thirdparty.io.netty.channel.group.DefaultChannelGroup;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutor;

/**
 * Limits the connections of the HTTP port. At the limit, or without a file descriptor to spare, a
 * new connection evicts the least recently used one, so idle and stalled clients cannot lock out a
 * probe. Confined to the port's event loop, except for {@link #close}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed close needs no handling.
final class HttpConnections {
  private final ChannelGroup open;
  private final int limit;
  private final FileDescriptors.Quota descriptors;

  /** The connections that hold a descriptor of the quota. */
  private final Set<Channel> counted = new HashSet<>();

  /** The connections that may be evicted, least recently used first. */
  private final Set<Channel> evictable = new LinkedHashSet<>();

  HttpConnections(EventExecutor loop, int limit, FileDescriptors.Quota descriptors) {
    this.open = new DefaultChannelGroup(loop);
    this.limit = limit;
    this.descriptors = descriptors;
  }

  /** Adds a new connection. Returns false if the limit is reached and all are pinned. */
  boolean admit(Channel channel) {
    if (open.size() >= limit || !descriptors.tryAcquire()) {
      if (evictable.isEmpty()) {
        return false;
      }
      Channel oldest = evictable.iterator().next();
      evictable.remove(oldest);
      // The new connection takes over its descriptor.
      counted.remove(oldest);
      // Bypasses the TLS shutdown, which would wait for the client.
      oldest.pipeline().firstContext().close();
    }
    open.add(channel);
    evictable.add(channel);
    counted.add(channel);
    channel
        .closeFuture()
        .addListener(closed -> {
          evictable.remove(channel);
          if (counted.remove(channel)) {
            descriptors.release();
          }
        });
    return true;
  }

  /** Marks a connection as the most recently used, and unpins it. */
  void used(Channel channel) {
    evictable.remove(channel);
    if (channel.isOpen()) {
      evictable.add(channel);
    }
  }

  /** Protects a connection from eviction until {@link #used} is called. */
  void pin(Channel channel) {
    evictable.remove(channel);
  }

  /** Closes all connections and waits until they are closed. */
  void close() {
    open.close().awaitUninterruptibly();
  }
}
