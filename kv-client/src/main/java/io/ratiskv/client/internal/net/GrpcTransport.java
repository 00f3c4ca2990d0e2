package io.ratiskv.client.internal.net;

import io.ratiskv.client.internal.net.StandbyChannels.Standby;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC transport. Each session stream has a dedicated channel and TCP connection, so a
 * reconnect never waits for an old channel's backoff, and never reuses the failed connection. With
 * TLS, that channel may be one of the {@link StandbyChannels}.
 *
 * <p>Small scans and watches share connections: they never leave messages unread, so they cannot
 * block each other. A large scan gets a dedicated connection, which the next large scan reuses.
 *
 * <p>All work runs on the stream's network thread. Messages are handled without a thread handoff,
 * and gRPC and Netty leave no thread-local state in the calling threads.
 */
public final class GrpcTransport implements Transport {
  /** The maximum number of unhandled messages per stream. The largest are a little over 1 MiB. */
  private static final int INBOUND_WINDOW = 16;

  /** The maximum number of buffered replies of a large scan. Most are 256 KiB. */
  private static final int SCAN_WINDOW = 4;

  private final Channels channels;

  /**
   * The event loop of the session streams. Created eagerly, because the first loop starts slowly.
   */
  private final EventLoop sessionLoop;

  private final ConnectQueue connects;

  /** Null without TLS. Used only by the session loop. */
  private final @Nullable StandbyChannels standbys;

  /** The latest update of the standbys, which may be queued. Used only by the session loop. */
  private Runnable standbyUpdate = () -> {};

  private volatile @Nullable Link lastSession;

  /** The connections that accept new calls. Guarded by this object, as is the next field. */
  private final List<Link> links = new ArrayList<>();

  private boolean closed;

  public GrpcTransport(Channels channels) {
    Channels.checkGrpc();
    channels.prepare();
    this.channels = channels;
    NetworkThreads.join();
    this.sessionLoop = NetworkThreads.next();
    this.connects = NetworkThreads.connects(sessionLoop);
    TlsFiles tls = channels.tls();
    this.standbys =
        tls == null
            ? null
            : new StandbyChannels(to -> channels.openStandby(to, sessionLoop), tls::context);
  }

  @Override
  public synchronized boolean standBy(List<Endpoint> servers) {
    StandbyChannels pool = standbys;
    if (pool == null || closed) {
      return false;
    }
    sessionLoop.execute(() -> update(pool, servers));
    return !servers.isEmpty();
  }

  private void update(StandbyChannels pool, List<Endpoint> servers) {
    connects.remove(standbyUpdate);
    standbyUpdate = () -> pool.keep(servers, System.nanoTime());
    if (servers.isEmpty()) {
      standbyUpdate.run();
    } else {
      connects.add(standbyUpdate);
    }
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    // A relay keeps its connection to the leader for as long as the client's connection is open.
    Link own = new Link(endpoint, 1, sessionLoop, endpoint.isRelay() ? null : standbys);
    Link last = lastSession;
    lastSession = own;
    // A server that is not the leader sends at most its Welcome.
    boolean isRetry = last != null && last.received <= 1;
    return new GrpcStream<>(own, 0, KvGrpc.getConnectMethod(), INBOUND_WINDOW, listener)
        .enqueue(connects, isRetry);
  }

  @Override
  public Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
    Link link = join(endpoint, alone ? 1 : sharedLimit(endpoint));
    int window = alone ? SCAN_WINDOW : Integer.MAX_VALUE;
    return new GrpcStream<>(link, epoch, KvGrpc.getScanMethod(), window, listener).startNow();
  }

  @Override
  public Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
    Link link = join(endpoint, sharedLimit(endpoint));
    GrpcStream<WatchRequest, WatchReply> stream =
        new GrpcStream<>(link, epoch, KvGrpc.getPacedWatchMethod(), Integer.MAX_VALUE, listener)
            .orElse(KvGrpc.getWatchMethod());
    // A new connection waits behind those of the sessions, which renew the leases.
    return link.channel == null
        ? stream.enqueue(NetworkThreads.connects(link.loop), /* isRetry= */ false)
        : stream.startNow();
  }

  /** Returns the maximum calls per shared connection, reserving one for a {@link RelayCheck}. */
  private static int sharedLimit(Endpoint endpoint) {
    return Limits.MAX_STREAMS_PER_CONNECTION - (endpoint.isRelay() ? 1 : 0);
  }

  /**
   * Returns an existing or new connection for one more call.
   *
   * @param limit how many calls may use it at a time
   */
  private synchronized Link join(Endpoint endpoint, int limit) {
    // Stale reads may use another server than the other calls.
    retire(link -> !link.endpoint.equals(endpoint) && !link.endpoint.equals(otherThan(endpoint)));
    for (Link link : links) {
      if (link.endpoint.equals(endpoint) && link.limit == limit && link.calls < limit) {
        link.calls++;
        return link;
      }
    }
    Link created = new Link(endpoint, limit, NetworkThreads.next(), null);
    links.add(created);
    return created;
  }

  /** Returns the most recently connected endpoint other than the given one, or null. */
  private @Nullable Endpoint otherThan(Endpoint endpoint) {
    Endpoint other = null;
    for (Link link : links) {
      other = link.endpoint.equals(endpoint) ? other : link.endpoint;
    }
    return other;
  }

  @Override
  public synchronized void reset() {
    retire(link -> true);
  }

  /**
   * Releases a finished call's connection. One unused connection of each kind stays open for the
   * next.
   */
  private synchronized void leave(Link left, boolean isReusable) {
    left.calls--;
    boolean isSpare =
        links.stream()
            .anyMatch(
                link ->
                    link != left
                        && link.endpoint.equals(left.endpoint)
                        && link.limit == left.limit
                        && link.calls == 0);
    if (closed || !isReusable || (left.calls == 0 && isSpare)) {
      links.remove(left);
    }
    if (!links.contains(left)) {
      left.closeIfUnused();
    }
  }

  /**
   * Retires the matching connections: they accept no new calls, and close after their last call.
   */
  private void retire(Predicate<Link> test) {
    links.stream().filter(test).forEach(Link::closeIfUnused);
    links.removeIf(test);
  }

  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      standBy(List.of());
      closed = true;
      retire(link -> true);
    }
    // Outside the lock: this waits for the network threads, which take the lock to close streams.
    NetworkThreads.leave();
  }

  /** One connection, and the number of calls that use it. */
  final class Link {
    private final Endpoint endpoint;
    private final int limit;
    private final EventLoop loop;

    /** Null unless this link may use a standby connection. */
    private final @Nullable StandbyChannels pool;

    /** Guarded by the transport. */
    private int calls = 1;

    /** The number of messages received. Written only by the connection's network thread. */
    private volatile long received;

    /** Null until the first stream starts. */
    private volatile @Nullable ManagedChannel channel;

    /** The channel's latest socket; null until the server's name is resolved. */
    private volatile @Nullable Channel socket;

    /** Null unless the connection is shared and may be relayed. Used only by its network thread. */
    private @Nullable RelayCheck relayCheck;

    /** Null if the channel was opened for this link. */
    private volatile @Nullable Standby standby;

    Link(Endpoint endpoint, int limit, EventLoop loop, @Nullable StandbyChannels pool) {
      this.endpoint = endpoint;
      this.limit = limit;
      this.loop = loop;
      this.pool = pool;
    }

    /**
     * Returns the channel, opening it if necessary. Called only by the connection's network thread.
     */
    ManagedChannel channel() {
      ManagedChannel open = channel;
      if (open == null) {
        Standby taken = pool == null ? null : pool.take(endpoint, System.nanoTime());
        standby = taken;
        open =
            taken == null
                ? channels.open(endpoint, loop, created -> socket = created)
                : taken.channel;
        channel = open;
        if (endpoint.isRelay() && limit > 1) {
          relayCheck = new RelayCheck(endpoint, open, loop, this::isUsed);
        }
      }
      return open;
    }

    private boolean isUsed() {
      synchronized (GrpcTransport.this) {
        return calls > 0;
      }
    }

    Endpoint endpoint() {
      return endpoint;
    }

    EventLoop loop() {
      return loop;
    }

    boolean hasTls() {
      return channels.hasTls();
    }

    boolean isOnStandby() {
      return standby != null;
    }

    boolean isHandshaking() {
      Channel last = socket;
      return hasTls() && received == 0 && last != null && last.isActive();
    }

    /** Returns the number of messages so far. Called only by the connection's network thread. */
    long received() {
      return received;
    }

    /** Counts a message. Called only by the connection's network thread. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void onMessage() {
      received++;
      active();
    }

    /** Records that data has arrived. Called only by the connection's network thread. */
    void active() {
      if (relayCheck != null) {
        relayCheck.received();
      }
    }

    /** Ends one call's use of this connection, which is retired unless it is reusable. */
    void release(boolean isReusable) {
      // A server that has sent only its Welcome may yet win the election.
      boolean isStandbyAgain =
          isReusable
              && received == 1
              && pool != null
              && standby != null
              && pool.giveBack(standby, System.nanoTime());
      if (!isStandbyAgain) {
        leave(this, isReusable);
      }
    }

    /** Accepts no new calls, and closes after the last one. */
    void abandon() {
      synchronized (GrpcTransport.this) {
        retire(each -> each == this);
      }
    }

    private void closeIfUnused() {
      ManagedChannel open = channel;
      if (calls == 0 && open != null) {
        // Deferred, because the shutdown may call a listener, and the caller holds the lock.
        loop.execute(open::shutdownNow);
      }
    }
  }
}
