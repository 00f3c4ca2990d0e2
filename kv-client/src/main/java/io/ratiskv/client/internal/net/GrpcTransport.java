package io.ratiskv.client.internal.net;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.SlowMessage;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC transport. Each session stream has a dedicated channel and TCP connection, so a
 * reconnect never waits for an old channel's backoff, and never uses a half-open connection.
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
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    Link own = new Link(endpoint, 1, sessionLoop);
    return new GrpcStream<>(own, 0, KvGrpc.getConnectMethod(), INBOUND_WINDOW, listener).enqueue();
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
    return new GrpcStream<>(link, epoch, KvGrpc.getWatchMethod(), Integer.MAX_VALUE, listener)
        .startNow();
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
    Link created = new Link(endpoint, limit, NetworkThreads.next());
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
      closed = true;
      retire(link -> true);
    }
    // Outside the lock: this waits for the network threads, which take the lock to close streams.
    NetworkThreads.leave();
  }

  /** Reports the progress of messages that take long to arrive. */
  private static final class Download extends ClientStreamTracer.Factory {
    private final Runnable onProgress;

    Download(Runnable onProgress) {
      this.onProgress = onProgress;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      SlowMessage message = new SlowMessage();
      return new ClientStreamTracer() {
        @Override
        public void inboundMessage(int number) {
          message.started();
        }

        @Override
        public void inboundWireSize(long bytes) {
          if (message.continued()) {
            onProgress.run();
          }
        }
      };
    }
  }

  private final class Link {
    private final Endpoint endpoint;
    private final int limit;
    private final EventLoop loop;

    /** Guarded by the transport. */
    private int calls = 1;

    /** The number of messages received. Used only by the connection's network thread. */
    private long received;

    /** Null until the first stream starts. */
    private volatile @Nullable ManagedChannel channel;

    /** Null unless the connection is shared and may be relayed. Used only by its network thread. */
    private @Nullable RelayCheck relayCheck;

    Link(Endpoint endpoint, int limit, EventLoop loop) {
      this.endpoint = endpoint;
      this.limit = limit;
      this.loop = loop;
    }

    /**
     * Returns the channel, opening it if necessary. Called only by the connection's network thread.
     */
    ManagedChannel channel() {
      ManagedChannel open = channel;
      if (open == null) {
        open = channels.open(endpoint, loop);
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

    /** Records that data has arrived. Called only by the connection's network thread. */
    void active() {
      if (relayCheck != null) {
        relayCheck.received();
      }
    }

    void closeIfUnused() {
      ManagedChannel open = channel;
      if (calls == 0 && open != null) {
        // Deferred, because the shutdown may call a listener, and the caller holds the lock.
        loop.execute(open::shutdownNow);
      }
    }
  }

  private final class GrpcStream<M, A> extends ClientCall.Listener<A> implements Stream<M> {
    private final Link link;
    private final long epoch;
    private final MethodDescriptor<M, A> method;
    private final int window;
    private final Listener<A> listener;

    /** This stream's element of the {@link ConnectQueue}, which compares by identity. */
    private final Runnable attempt;

    private volatile boolean isQueued;

    /**
     * Null until the call has started, or if it failed to start. Used only by the network thread,
     * as are the fields below.
     */
    private @Nullable ClientCall<M, A> call;

    /** What to do with the call once it has left the queue; in practice, sending the Hello. */
    private final List<Consumer<ClientCall<M, A>>> deferred = new ArrayList<>();

    private boolean hasEnded;

    /** The connection's message count when this stream started. */
    private long receivedBefore;

    GrpcStream(
        Link link, long epoch, MethodDescriptor<M, A> method, int window, Listener<A> listener) {
      this.link = link;
      this.epoch = epoch;
      this.method = method;
      this.window = window;
      this.listener = listener;
      this.attempt = () -> run(this::start);
    }

    /** Starts a session stream when the {@link ConnectQueue} allows it. */
    Stream<M> enqueue() {
      isQueued = true;
      execute(() -> connects.add(attempt));
      return this;
    }

    Stream<M> startNow() {
      execute(this::start);
      return this;
    }

    private void start() {
      if (isQueued) {
        listener.onProgress();
        isQueued = false;
      }
      receivedBefore = link.received;
      ClientCall<M, A> started =
          link.channel()
              .newCall(
                  method,
                  CallOptions.DEFAULT.withStreamTracerFactory(new Download(this::progressed)));
      Metadata headers = link.endpoint.headers();
      if (epoch != 0) {
        headers.put(Headers.EPOCH, Long.toUnsignedString(epoch));
      }
      started.start(this, headers);
      started.request(window);
      call = started;
      deferred.forEach(action -> action.accept(started));
      deferred.clear();
    }

    @Override
    public boolean isQueued() {
      return isQueued;
    }

    @Override
    public void send(Supplier<M> message) {
      act(
          to -> {
            to.sendMessage(message.get());
            if (method.getType().clientSendsOneMessage()) {
              to.halfClose();
            }
          });
    }

    @Override
    public void cancel() {
      execute(
          () -> {
            if (isQueued) {
              connects.remove(attempt);
            } else if (call != null) {
              call.cancel("cancelled by the client", null);
            }
            end(link.received != receivedBefore);
          });
    }

    @Override
    public void abandon() {
      // On this thread, because the caller opens its next stream immediately.
      synchronized (GrpcTransport.this) {
        retire(each -> each == link);
      }
      cancel();
    }

    private void progressed() {
      link.active();
      listener.onProgress();
    }

    /**
     * Releases the stream's connection, once.
     *
     * @param isReusable false if the connection failed, or if the server sent nothing on it during
     *     this stream
     */
    private void end(boolean isReusable) {
      if (!hasEnded) {
        hasEnded = true;
        leave(link, isReusable);
      }
    }

    private void act(Consumer<ClientCall<M, A>> action) {
      execute(
          () -> {
            if (call != null) {
              action.accept(call);
            } else if (!hasEnded) {
              deferred.add(action);
            }
          });
    }

    private void execute(Runnable action) {
      try {
        link.loop.execute(() -> run(action));
      } catch (RejectedExecutionException e) {
        // The network threads stopped when the last client closed, so this stream has no reader.
      }
    }

    private void run(Runnable action) {
      try {
        action.run();
      } catch (RuntimeException | Error e) {
        end(false);
        // A TLS file may be missing while it is being replaced.
        boolean isTls = e instanceof UncheckedIOException;
        String text = isTls ? String.valueOf(e.getMessage()) : "cannot send the request: " + e;
        listener.onClosed(new Failure(isTls ? Kind.UNTRUSTED : Kind.UNAVAILABLE, text, e));
      }
    }

    @Override
    public void onMessage(A message) {
      link.received++;
      link.active();
      listener.onMessage(message, () -> act(from -> from.request(1)));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end(status.isOk());
      Kind kind =
          switch (status.getCode()) {
            case UNAUTHENTICATED, PERMISSION_DENIED -> Kind.DENIED;
            default -> TlsFailures.isFinal(status.getCause()) ? Kind.UNTRUSTED : Kind.UNAVAILABLE;
          };
      listener.onClosed(new Failure(kind, describe(status), status.getCause()));
    }

    private String describe(Status status) {
      String mismatch = link.received == 0 ? TlsFailures.mismatch(status, channels.hasTls()) : null;
      if (mismatch != null) {
        return mismatch;
      }
      String text = status.getCode().toString();
      String description = status.getDescription();
      if (description != null && !description.startsWith("io exception")) {
        text += ": " + description;
      }
      return TlsFailures.withReasons(text, status.getCause());
    }
  }
}
