package io.ratiskv.server.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.net.SocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelDuplexHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Connection;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2ConnectionHandler;
import org.apache.ratis.thirdparty.io.netty.handler.codec.http2.Http2Exception;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the request bytes that one connection holds, and stops reading it while {@link
 * RequestMemory} says so. It is the first handler of the connection, before TLS. Confined to the
 * connection's event loop, unless a method says otherwise. Small requests take no lock.
 */
final class UploadGate extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(UploadGate.class);

  /** A waiting client is told this often that the server is alive. */
  private static final int TICKS_PER_REPORT = 4;

  /** The gates of one port. Thread-safe. */
  static final class Port {
    private final RequestMemory memory;
    private final Map<Ends, UploadGate> gates = new ConcurrentHashMap<>();

    private record Ends(@Nullable SocketAddress remote, @Nullable SocketAddress local) {}

    Port(RequestMemory memory) {
      this.memory = memory;
    }

    /** Adds a gate to a connection that was just accepted. */
    void add(Channel connection) {
      Ends ends = new Ends(connection.remoteAddress(), connection.localAddress());
      UploadGate gate = new UploadGate(connection, memory);
      gates.put(ends, gate);
      var _ = connection.closeFuture().addListener(closed -> gates.remove(ends, gate));
      connection.pipeline().addFirst(gate);
    }

    /** Returns the gate of the connection with these attributes; null if it has closed. */
    @Nullable UploadGate of(Attributes connection) {
      return gates.get(
          new Ends(
              connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
              connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)));
    }
  }

  private final Channel connection;
  private final RequestMemory.Account account;
  private final Set<Stream> streams = new HashSet<>();

  /** The bytes of all {@link Stream}s. */
  private long streamBytes;

  /** The size of the account. */
  private long countedBytes;

  /** The bytes that were read in all, until the last measurement, and until the last tick. */
  private long readBytes;

  private long readAtMeasurement;
  private long readAtTick;
  private long ticks;
  private boolean isPaused;
  private boolean isMeasurementQueued;

  /** Runs while the account is not empty. */
  private @Nullable Future<?> timer;

  private UploadGate(Channel connection, RequestMemory memory) {
    this.connection = connection;
    this.account = memory.new Account(() -> connection.eventLoop().execute(this::obey));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    readBytes += ((ByteBuf) bytes).readableBytes();
    context.fireChannelRead(bytes);
    if (countedBytes > 0 || readBytes - readAtMeasurement > RequestMemory.SMALL_BYTES) {
      measure();
    }
  }

  /** HTTP/2 and TLS ask for more bytes even if automatic reading is off. */
  @Override
  public void read(ChannelHandlerContext context) {
    if (!isPaused) {
      context.read();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    context.fireChannelInactive();
    measure();
  }

  private void measure() {
    readAtMeasurement = readBytes;
    long held = connection.isActive() ? streamBytes + unrequestedBytes() : 0;
    long counted = held > RequestMemory.SMALL_BYTES ? held : 0;
    if (counted == countedBytes) {
      return;
    }
    countedBytes = counted;
    account.resize(counted);
    if (counted > 0 && timer == null) {
      long millis = RequestMemory.TICK.toMillis();
      timer =
          connection.eventLoop().scheduleWithFixedDelay(this::tick, millis, millis, MILLISECONDS);
    }
    obey();
  }

  /** Returns the bytes that wait in flow control windows, because their calls are not reading. */
  private long unrequestedBytes() {
    Http2ConnectionHandler handler = connection.pipeline().get(Http2ConnectionHandler.class);
    if (handler == null) {
      return 0;
    }
    Http2Connection http = handler.connection();
    long[] bytes = {0};
    try {
      http.forEachActiveStream(stream -> {
        bytes[0] += http.local().flowController().unconsumedBytes(stream);
        return true;
      });
    } catch (Http2Exception e) {
      throw new IllegalStateException("only the visitor could have thrown this", e);
    }
    return bytes[0];
  }

  /** Measures once gRPC has finished with the current event. */
  private void measureSoon() {
    if (countedBytes > 0 && !isMeasurementQueued) {
      isMeasurementQueued = true;
      connection
          .eventLoop()
          .execute(() -> {
            isMeasurementQueued = false;
            measure();
          });
    }
  }

  private void tick() {
    measure();
    if (countedBytes == 0 && timer != null) {
      timer.cancel(false);
      timer = null;
      return;
    }
    account.tick(readBytes - readAtTick);
    readAtTick = readBytes;
    if (++ticks % TICKS_PER_REPORT == 0 && isPaused) {
      List.copyOf(streams).forEach(stream -> stream.whileWaiting.run());
    }
  }

  private void obey() {
    RequestMemory.State state = account.state();
    if (state == RequestMemory.State.DROPPED && connection.isActive()) {
      LOG.warn(
          "Closing the connection of {}: its unfinished requests hold {} bytes of memory that other"
              + " clients need. If its link is not at fault, raise -Xmx",
          connection.remoteAddress(),
          countedBytes);
      // Closing the channel would let gRPC wait for the calls.
      var _ = connection.pipeline().context(this).close();
    } else if (isPaused != (state == RequestMemory.State.WAITING)) {
      isPaused = !isPaused;
      connection.config().setAutoRead(!isPaused);
    }
  }

  private void onEventLoop(Runnable task) {
    if (connection.eventLoop().inEventLoop()) {
      task.run();
    } else {
      connection.eventLoop().execute(task);
    }
  }

  /** The request that one call is receiving, or has received and not yet passed on. */
  final class Stream {
    private final Runnable whileWaiting;
    private long bytes;
    private boolean isClosed;

    /** Whether {@link #bytes} are those of a complete, large request. */
    private volatile boolean isHolding;

    /** Takes a task that runs a few times per second while the connection waits. Thread-safe. */
    Stream(Runnable whileWaiting) {
      this.whileWaiting = whileWaiting;
      onEventLoop(() -> streams.add(this));
    }

    void arrived(long part) {
      if (!isClosed) {
        bytes += part;
        streamBytes += part;
      }
    }

    /** Reports the end of a request. A large one counts on, because a relay has yet to send it. */
    void completed() {
      if (bytes > RequestMemory.SMALL_BYTES) {
        isHolding = true;
      } else {
        release();
      }
    }

    /** Reports that the call has asked for its next request. Thread-safe. */
    void passedOn() {
      if (isHolding) {
        onEventLoop(() -> {
          if (isHolding) {
            release();
          }
        });
      }
    }

    /** Reports the end of the call. Thread-safe. */
    void closed() {
      onEventLoop(() -> {
        isClosed = true;
        streams.remove(this);
        release();
      });
    }

    private void release() {
      isHolding = false;
      streamBytes -= bytes;
      bytes = 0;
      measureSoon();
    }
  }
}
