package io.ratiskv.client;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Simulates three servers with one shared state on a network that drops, duplicates and delays
 * messages in both directions, breaks streams and changes the leader. Each stream preserves message
 * order, as gRPC does. The faults are seeded, but thread interleaving is not. All deliveries run on
 * one thread.
 */
final class LossyTransport implements Transport {
  /** The leader usually lacks the memory for a request of this size. */
  static final int LARGE_BYTES = 600_000;

  private static final int SERVERS = 3;

  private final ServedState state;
  private final Random random;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private int leader = 1;
  private volatile boolean calm;

  LossyTransport(ServedState state, long seed) {
    this.state = state;
    this.random = new Random(seed);
  }

  /** Stops injecting faults. */
  void calm() {
    calm = true;
  }

  @Override
  public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
    return new Lossy(endpoint.port(), listener);
  }

  @Override
  public Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
    throw new UnsupportedOperationException("scans are tested with a FakeCluster");
  }

  @Override
  public Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
    throw new UnsupportedOperationException("watches are tested with a ScriptedTransport");
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  private synchronized int roll(int sides) {
    return random.nextInt(sides);
  }

  /** Delivers a message in order after a random delay; occasionally drops or duplicates it. */
  private void deliver(Runnable arrival, Queue<Runnable> direction) {
    int times =
        calm
            ? 1
            : switch (roll(40)) {
              case 0 -> 0;
              case 1, 2 -> 2;
              default -> 1;
            };
    for (int i = 0; i < times; i++) {
      long micros = calm ? 0 : roll(10) == 0 ? roll(5000) : roll(200);
      if (!thread.isShutdown()) {
        try {
          direction.add(arrival);
          var _ = thread.schedule(() -> direction.remove().run(), micros, TimeUnit.MICROSECONDS);
        } catch (java.util.concurrent.RejectedExecutionException e) {
          // The test has finished and closed the transport.
        }
      }
    }
  }

  private final class Lossy implements Stream<ClientMessage> {
    private final int server;
    private final Listener<ServerMessage> listener;
    private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> answers = new ConcurrentLinkedQueue<>();
    private volatile boolean broken;

    Lossy(int server, Listener<ServerMessage> listener) {
      this.server = server;
      this.listener = listener;
    }

    @Override
    public void send(Supplier<ClientMessage> made) {
      ClientMessage message = made.get();
      deliver(() -> arrive(message), requests);
    }

    @Override
    public void cancel() {
      broken = true;
    }

    private void arrive(ClientMessage message) {
      if (!calm && roll(100) == 0) {
        leader = 1 + roll(SERVERS);
      }
      // A batch may be applied even though its stream is broken.
      List<ServerMessage> replies = answer(message);
      if (!calm && roll(60) == 0 && !broken) {
        broken = true;
        listener.onClosed(new Failure(Failure.Kind.UNAVAILABLE, "broken by chance"));
      }
      replies.forEach(reply ->
          deliver(
              () -> {
                // Replies may still arrive after the stream was broken or cancelled.
                if (!broken || roll(2) == 0) {
                  listener.onMessage(reply, () -> {});
                }
              },
              answers));
    }

    private List<ServerMessage> answer(ClientMessage message) {
      Leader now = Messages.leader("n" + leader, "h" + leader + ":" + leader);
      if (message.hasHello()) {
        return List.of(Messages.welcome("c", "n" + server, now));
      }
      if (server != leader) {
        return List.of(
            ServerMessage.newBuilder()
                .setRefusal(Messages.refusal(message, Code.NOT_LEADER).setLeader(now))
                .build());
      }
      if (!calm && message.getSerializedSize() >= LARGE_BYTES && roll(6) != 0) {
        return List.of(
            ServerMessage.newBuilder()
                .setRefusal(Messages.refusal(message, Code.OVERLOADED).setActual(2).setLimit(1))
                .build());
      }
      if (!calm && roll(20) == 0) {
        return List.of(Messages.refused(message, Code.OVERLOADED));
      }
      return List.copyOf(state.answer(message));
    }
  }
}
