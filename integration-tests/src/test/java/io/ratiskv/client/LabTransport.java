package io.ratiskv.client;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A gRPC transport whose messages pass through a {@link LabNetwork}. */
final class LabTransport implements Transport {
  /** Detects a lost message after three times the network's longest round trip. */
  static final Tuning QUICK =
      Tuning.of(
          Duration.ofMillis(150),
          Duration.ofMillis(400),
          Duration.ofMillis(10),
          Duration.ofMillis(5),
          Duration.ofMillis(50));

  /**
   * For many clients on a busy machine. Once responses take longer than the first timeout, all
   * clients reconnect constantly, and that load keeps the responses slow.
   */
  static final Tuning PATIENT =
      Tuning.of(
          Duration.ofMillis(600),
          Duration.ofMillis(1200),
          Duration.ofMillis(10),
          Duration.ofMillis(10),
          Duration.ofMillis(100));

  private static final long GHOST_MICROS = 2_000_000;

  private final LabNetwork network;
  private final Transport grpc;

  LabTransport(LabNetwork network, Channels channels) {
    this.network = network;
    this.grpc = new Firewall(channels, network::isBlocked);
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    return new BadStream(endpoint, listener);
  }

  /** Opens a scan without injecting faults, because a scan has no messages that can be resent. */
  @Override
  public Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
    return grpc.scan(endpoint, epoch, alone, listener);
  }

  @Override
  public Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
    return grpc.watch(endpoint, epoch, listener);
  }

  @Override
  public void abandonAll() {
    grpc.abandonAll();
  }

  @Override
  public void reset() {
    grpc.reset();
  }

  @Override
  public void close() {
    grpc.close();
  }

  /**
   * A stream with injected faults. Once the underlying stream is open, its state changes only on
   * the network's thread.
   */
  private final class BadStream implements Stream<ClientMessage>, Listener<ServerMessage> {
    private final Endpoint endpoint;
    private final Listener<ServerMessage> client;
    private final Stream<ClientMessage> server;
    private @Nullable ClientMessage hello;
    private boolean cancelled;
    private boolean closed;

    BadStream(Endpoint endpoint, Listener<ServerMessage> client) {
      this.endpoint = endpoint;
      this.client = client;
      this.server = grpc.connect(endpoint, this);
    }

    @Override
    public void send(Supplier<ClientMessage> made) {
      ClientMessage message = made.get();
      network.sent(message);
      network.request(() -> {
        if (!cancelled && !closed) {
          server.send(() -> message);
        }
      });
      if (message.hasHello()) {
        hello = message;
      } else if (hello != null) {
        Hello first = hello.getHello();
        network.holdBack(() -> deliverLate(endpoint, first, message));
      }
    }

    @Override
    public void cancel() {
      network.after(
          0,
          () -> {
            cancelled = true;
            server.cancel();
          });
    }

    @Override
    public void onMessage(ServerMessage message, Runnable consumed) {
      network.answered(endpoint, message);
      AtomicBoolean first = new AtomicBoolean(true);
      boolean comes =
          network.reply(() -> {
            if (!closed) {
              client.onMessage(message, first.getAndSet(false) ? consumed : () -> {});
            }
          });
      if (!comes) {
        consumed.run();
      }
    }

    @Override
    public void onClosed(Failure why) {
      network.after(
          0,
          () -> {
            closed = true;
            client.onClosed(why);
          });
    }
  }

  /**
   * Delivers a late copy of a request on a new stream, since its own may be closed by now. The
   * client never sees the response.
   */
  private void deliverLate(Endpoint endpoint, Hello hello, ClientMessage late) {
    Stream<ClientMessage> ghost = grpc.connect(endpoint, new Nobody(endpoint));
    ghost.send(() -> ClientMessage.newBuilder().setHello(hello).build());
    ghost.send(() -> late);
    network.after(GHOST_MICROS, ghost::cancel);
  }

  private final class Nobody implements Listener<ServerMessage> {
    private final Endpoint endpoint;

    Nobody(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    @Override
    public void onMessage(ServerMessage message, Runnable consumed) {
      network.answered(endpoint, message);
      consumed.run();
    }

    @Override
    public void onClosed(Failure why) {}
  }
}
