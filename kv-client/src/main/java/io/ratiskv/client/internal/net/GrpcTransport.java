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
 * Streams over gRPC. The stream of a session has its own channel, and so its own TCP connection: a
 * new attempt never waits for an old channel's back-off, and never uses a half-open connection.
 *
 * <p>Small scans share a connection, and watches do: none ever leaves messages unread, so none
 * holds up the others. A large scan has one for itself, which the next one uses afterwards.
 *
 * <p>Everything happens on the network thread of the stream: messages are handled without a change
 * of thread, and gRPC and Netty leave nothing behind in the threads that call.
 */
public final class GrpcTransport implements Transport {
  /** Unhandled messages that a stream may have; the largest are a little over 1 MiB. */
  private static final int INBOUND_WINDOW = 16;

  /** As many replies of a large scan wait for their reader; most are a quarter of a MiB. */
  private static final int SCAN_WINDOW = 4;

  private final Channels channels;

  /** For the streams of the session. Made at once, since the first one takes long. */
  private final EventLoop sessionLoop;

  /** Those that take further calls. Guarded by this object, as the next one. */
  private final List<Link> links = new ArrayList<>();

  private boolean closed;

  public GrpcTransport(Channels channels) {
    Channels.checkGrpc();
    channels.prepare();
    this.channels = channels;
    NetworkThreads.join();
    this.sessionLoop = NetworkThreads.next();
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    Link own = new Link(endpoint, 1, sessionLoop);
    return new GrpcStream<>(own, 0, KvGrpc.getConnectMethod(), INBOUND_WINDOW, listener);
  }

  @Override
  public Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
    Link link = join(endpoint, alone ? 1 : sharedLimit(endpoint));
    int window = alone ? SCAN_WINDOW : Integer.MAX_VALUE;
    return new GrpcStream<>(link, epoch, KvGrpc.getScanMethod(), window, listener);
  }

  @Override
  public Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
    Link link = join(endpoint, sharedLimit(endpoint));
    return new GrpcStream<>(link, epoch, KvGrpc.getWatchMethod(), Integer.MAX_VALUE, listener);
  }

  /** A {@link RelayCheck} needs one stream. */
  private static int sharedLimit(Endpoint endpoint) {
    return Limits.MAX_STREAMS_PER_CONNECTION - (endpoint.isRelay() ? 1 : 0);
  }

  /**
   * A connection for one more call.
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
    Link made = new Link(endpoint, limit, NetworkThreads.next());
    links.add(made);
    return made;
  }

  /** The server of the newest connection to another one; null if there is none. */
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

  /** A call has ended. One unused connection of each kind stays open for the next. */
  private synchronized void leave(Link left, boolean isSound) {
    left.calls--;
    boolean isSpare =
        links.stream()
            .anyMatch(
                link ->
                    link != left
                        && link.endpoint.equals(left.endpoint)
                        && link.limit == left.limit
                        && link.calls == 0);
    if (closed || !isSound || (left.calls == 0 && isSpare)) {
      links.remove(left);
    }
    if (!links.contains(left)) {
      left.closeIfUnused();
    }
  }

  /** These take no further calls, and close with their last one. */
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
    // Waits for the network threads, on which streams end and need the lock.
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

    /** How many messages have come. Used by its thread alone. */
    private long received;

    /** Null until the first stream begins. */
    private volatile @Nullable ManagedChannel channel;

    /** Null unless the connection is shared and may be relayed. Used by its thread alone. */
    private @Nullable RelayCheck relayCheck;

    Link(Endpoint endpoint, int limit, EventLoop loop) {
      this.endpoint = endpoint;
      this.limit = limit;
      this.loop = loop;
    }

    /** Called by its thread alone. */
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

    /** Data has arrived. Called by its thread alone. */
    void active() {
      if (relayCheck != null) {
        relayCheck.received();
      }
    }

    void closeIfUnused() {
      ManagedChannel open = channel;
      if (calls == 0 && open != null) {
        // Not at once: it may tell a listener, and the caller has the lock.
        loop.execute(open::shutdownNow);
      }
    }
  }

  private final class GrpcStream<M, A> extends ClientCall.Listener<A> implements Stream<M> {
    private final Link link;
    private final MethodDescriptor<M, A> method;
    private final Listener<A> listener;

    /** Used by its thread alone, as below. Null before it is open, and if it can't be opened. */
    private @Nullable ClientCall<M, A> call;

    private boolean hasEnded;

    /** What had come on the connection when this began. */
    private long receivedBefore;

    GrpcStream(
        Link link, long epoch, MethodDescriptor<M, A> method, int window, Listener<A> listener) {
      this.link = link;
      this.method = method;
      this.listener = listener;
      execute(
          () -> {
            receivedBefore = link.received;
            ClientCall<M, A> started =
                link.channel()
                    .newCall(
                        method,
                        CallOptions.DEFAULT.withStreamTracerFactory(
                            new Download(this::progressed)));
            Metadata headers = link.endpoint.headers();
            if (epoch != 0) {
              headers.put(Headers.EPOCH, Long.toUnsignedString(epoch));
            }
            started.start(this, headers);
            started.request(window);
            call = started;
          });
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
      act(
          which -> {
            which.cancel("cancelled by the client", null);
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
     * @param isSound whether the connection may be used further: not if it broke, or if the server
     *     hasn't said a word meanwhile
     */
    private void end(boolean isSound) {
      if (!hasEnded) {
        hasEnded = true;
        leave(link, isSound);
      }
    }

    private void act(Consumer<ClientCall<M, A>> action) {
      execute(
          () -> {
            if (call != null) {
              action.accept(call);
            }
          });
    }

    private void execute(Runnable action) {
      try {
        link.loop.execute(() -> run(action));
      } catch (RejectedExecutionException e) {
        // The threads have ended with the last client: nobody waits for this stream any more.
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
