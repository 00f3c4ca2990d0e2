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
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Three servers that share one state, behind a network that drops, repeats and delays messages in
 * both directions, breaks streams, and moves the leadership. Each stream keeps its order, as gRPC
 * does. Seeded; how threads interleave is not. All runs on one thread.
 */
final class LossyTransport implements Transport {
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

  /** From now on messages are neither lost nor repeated. */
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

  private synchronized int dice(int sides) {
    return random.nextInt(sides);
  }

  /** Delivers usually once, sometimes never or twice, usually soon, and in the order of calls. */
  private void deliver(Runnable arrival, Queue<Runnable> direction) {
    int times =
        calm
            ? 1
            : switch (dice(40)) {
              case 0 -> 0;
              case 1, 2 -> 2;
              default -> 1;
            };
    for (int i = 0; i < times; i++) {
      long micros = calm ? 0 : dice(10) == 0 ? dice(5000) : dice(200);
      if (!thread.isShutdown()) {
        try {
          direction.add(arrival);
          var unused =
              thread.schedule(() -> direction.remove().run(), micros, TimeUnit.MICROSECONDS);
        } catch (java.util.concurrent.RejectedExecutionException e) {
          // The test is over.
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
      if (!calm && dice(100) == 0) {
        leader = 1 + dice(SERVERS);
      }
      // A batch may be applied although its stream is broken.
      List<ServerMessage> replies = answer(message);
      if (!calm && dice(60) == 0 && !broken) {
        broken = true;
        listener.onClosed(new Failure(Failure.Kind.UNAVAILABLE, "broken by chance"));
      }
      replies.forEach(
          reply ->
              deliver(
                  () -> {
                    // A broken stream delivers nothing; a cancelled one may.
                    if (!broken || dice(2) == 0) {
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
      if (!calm && dice(20) == 0) {
        return List.of(Messages.refused(message, Code.OVERLOADED));
      }
      return new ArrayList<>(state.answer(message));
    }
  }
}
