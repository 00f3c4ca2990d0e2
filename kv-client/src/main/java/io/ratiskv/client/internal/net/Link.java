package io.ratiskv.client.internal.net;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/** One TCP connection. Only its network thread changes it, except where noted. */
final class Link {
  /** Which new streams a connection accepts. */
  enum Use {
    /** All but large scans. An address has at most one such connection. */
    LASTING,
    /** Small scans and watches. */
    SIDE,
    /** One large scan at a time. */
    DEDICATED,
    /** None. It closes after its last stream. */
    RETIRED
  }

  /**
   * Streams other than the session's crowd a connection if they keep receiving data. Their bytes
   * are counted in portions of this size. The connection is crowded once a portion completes more
   * than {@link #MIN_BULK_NANOS} after an earlier one, so that a short burst does not count. After
   * {@link #MAX_BULK_NANOS} the measurement starts again, so that a trickle does not count either.
   */
  private static final int BULK_BYTES = 16 << 10;

  private static final long MIN_BULK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_BULK_NANOS = TimeUnit.SECONDS.toNanos(2);

  final Endpoint address;

  /** Which of the host name's addresses is tried first. */
  private final int firstAddress;

  final EventLoop loop;
  final Channels channels;

  /** Written under the transport's lock, as is the next field. */
  volatile Use use;

  volatile int streams;

  /** Asks the session on this connection to move; null if it carries none. */
  volatile @Nullable Runnable moveSession;

  /** Whether a shared scan or a watch has asked for a relay. */
  volatile boolean isRelayed;

  /** Whether the session has returned to this connection, because a new one was refused. */
  volatile boolean isLastResort;

  /** The number of messages that the channel has received. */
  volatile long received;

  private @Nullable ManagedChannel channel;
  private @Nullable Object tlsContext;
  private @Nullable RelayCheck relayCheck;

  /** The channel's latest socket; null until the server's name is resolved. */
  private volatile @Nullable Channel socket;

  /** How many sockets the channel has created: one for each address that it has tried. */
  private final AtomicInteger sockets = new AtomicInteger();

  private volatile long polledNanos = System.nanoTime();
  private long bulkBytes;
  private long bulkNanos = System.nanoTime() - MAX_BULK_NANOS;

  Link(Endpoint address, int firstAddress, Use use, EventLoop loop, Channels channels) {
    this.address = address;
    this.firstAddress = firstAddress;
    this.use = use;
    this.loop = loop;
    this.channels = channels;
  }

  /**
   * Returns the channel. A broken one is replaced, because gRPC would reconnect it late, and with
   * its old certificate.
   *
   * @param mayStartSession whether the channel must also have the current TLS files
   */
  ManagedChannel channel(boolean mayStartSession) {
    ManagedChannel open = channel;
    if (open == null
        || open.getState(false) == ConnectivityState.TRANSIENT_FAILURE
        || (received > 0 && !isConnected())
        || (mayStartSession && moveSession == null && hasOldCertificate())) {
      if (open != null) {
        open.shutdown();
      }
      tlsContext = channels.prepare();
      sockets.set(0);
      open = channels.open(address, loop, this::rotate, this::onSocket);
      channel = open;
      received = 0;
      relayCheck = null;
    }
    return open;
  }

  private void onSocket(Channel created) {
    socket = created;
    sockets.incrementAndGet();
  }

  /** Returns the index of the address after the one that was tried last. Thread-safe. */
  int nextAddress() {
    return firstAddress + sockets.get();
  }

  private List<InetSocketAddress> rotate(List<InetSocketAddress> addresses) {
    List<InetSocketAddress> rotated = new ArrayList<>(addresses);
    Collections.rotate(rotated, -firstAddress);
    return rotated;
  }

  private boolean hasOldCertificate() {
    Object current = channels.prepare();
    return current != null && !current.equals(tlsContext);
  }

  boolean isConnected() {
    return channel != null && channel.getState(false) == ConnectivityState.READY;
  }

  /** See {@link Transport.Stream#isHandshaking}. Thread-safe. */
  boolean isHandshaking() {
    Channel last = socket;
    return channels.hasTls() && received == 0 && last != null && last.isActive();
  }

  /** See {@link Transport.Stream#hasPolledSince}. Thread-safe. */
  boolean hasPolledSince(long nanos) {
    // A dead loop never polls again, and a full heap can lose the report of its streams' failure.
    if (polledNanos - nanos >= 0 || loop.isShuttingDown()) {
      return true;
    }
    long now = System.nanoTime();
    execute(() -> NetworkThreads.afterPoll(loop, () -> polledNanos = now));
    return false;
  }

  @SuppressWarnings("NonAtomicVolatileUpdate")
  void onMessage() {
    received++;
    checkRelay();
  }

  /** Starts or postpones the check of a connection whose relay the session does not check. */
  void checkRelay() {
    if (isRelayed && use != Use.LASTING && channel != null) {
      if (relayCheck == null) {
        relayCheck = new RelayCheck(address.relay(), channel, loop, () -> streams > 0);
      }
      relayCheck.received();
    }
  }

  /** Counts bytes beside the session's. Returns whether they keep the connection busy. */
  boolean isCrowdedBy(long bytes) {
    bulkBytes += bytes;
    if (bulkBytes < BULK_BYTES) {
      return false;
    }
    bulkBytes = 0;
    long now = System.nanoTime();
    bulkNanos = now - bulkNanos > MAX_BULK_NANOS ? now : bulkNanos;
    return now - bulkNanos > MIN_BULK_NANOS;
  }

  /** Acts on a change of the use, the session or the number of streams. */
  void changed() {
    Runnable move = moveSession;
    if (use == Use.RETIRED && streams == 0 && channel != null) {
      channel.shutdownNow();
    } else if (use != Use.LASTING && move != null) {
      move.run();
    }
    checkRelay();
  }

  /** Closes the socket without its event loop, which has died. */
  void closeSocket() {
    Channel last = socket;
    if (last != null) {
      last.unsafe().closeForcibly();
    }
  }

  /** Runs a task on the network thread. Thread-safe. */
  void execute(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      // The last client has closed, which has stopped the threads and closed all channels.
      // Or the loop has died, and its thread fails the streams.
    }
  }
}
