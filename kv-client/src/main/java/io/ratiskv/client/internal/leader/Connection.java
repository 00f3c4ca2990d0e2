package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.RecentMinimum;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * One stream to a server, and the requests on it. The engine ignores messages of any but its
 * current connection.
 */
public final class Connection implements Transport.Listener<ServerMessage> {
  /** Called on the transport's threads. */
  public interface Owner {
    void received(Connection from, ServerMessage message, Runnable consumed);

    void closed(Connection which, Failure why);
  }

  /** To hear whether a server still leads. It is about a key that hardly exists. */
  private static final ClientMessage QUESTION =
      ClientMessage.newBuilder()
          .setRead(Read.newBuilder().addKeys(ByteString.copyFrom(new byte[1])))
          .build();

  private final Endpoint endpoint;
  private final Owner owner;
  private final Transport.Stream<ClientMessage> stream;

  /** Messages that were received but whose calls haven't all been delivered yet. */
  private final AtomicInteger unconsumed = new AtomicInteger();

  private volatile long receivedNanos;

  /** When bytes of a large message last moved, in either direction. */
  private volatile long transferNanos;

  /** A question was sent since the last message. */
  private volatile boolean asked;

  /**
   * The requests that were neither answered nor refused since they were sent, and when that was;
   * the oldest is the first. Guarded by the engine's lock, as all below.
   */
  private final Map<Object, Long> unanswered = new LinkedHashMap<>(16, 0.75f, true);

  private final RecentMinimum latency = new RecentMinimum(Duration.ofSeconds(2));
  private boolean ready;
  private Welcome welcome = Welcome.getDefaultInstance();

  Connection(Endpoint endpoint, Transport transport, Owner owner, long now) {
    this.endpoint = endpoint;
    this.owner = owner;
    this.receivedNanos = now;
    this.transferNanos = now;
    this.stream = transport.connect(endpoint, this);
  }

  Endpoint endpoint() {
    return endpoint;
  }

  /** Whether the server has said that it is the leader. */
  public boolean isReady() {
    return ready;
  }

  void setReady(Welcome by) {
    ready = true;
    welcome = by;
  }

  public long epoch() {
    return welcome.getEpoch();
  }

  public int featureLevel() {
    return Math.max(FeatureLevel.BASIC, welcome.getFeatureLevel());
  }

  /** Sends a request, whose answer is due from now on. */
  public void send(Object request, long now, Supplier<ClientMessage> message) {
    if (unanswered.isEmpty()) {
      receivedNanos = now;
    }
    unanswered.put(request, now);
    send(message);
  }

  public void send(Supplier<ClientMessage> message) {
    stream.send(message);
  }

  /** Whether the request was sent, and is neither answered nor refused. */
  public boolean awaits(Object request) {
    return unanswered.containsKey(request);
  }

  /** The request was answered or refused, or nobody needs it any more. */
  public void end(Object request) {
    Long sentNanos = unanswered.remove(request);
    if (sentNanos != null) {
      long now = System.nanoTime();
      latency.add(now - sentNanos, now);
    }
  }

  /** How long the fastest recent requests took; 0 before the first. */
  public long latencyNanos() {
    return latency.get();
  }

  /** Whether the server has to say something. */
  public boolean isAnswerDue() {
    return !ready || !unanswered.isEmpty();
  }

  /** For how long the oldest request is unanswered, not counting the time of slow transfers. */
  long stalledNanos(long now) {
    return unanswered.isEmpty()
        ? 0
        : Math.min(now - unanswered.values().iterator().next(), now - transferNanos);
  }

  /** How long the server has been silent; 0 while the client is slow to consume its messages. */
  long silentNanos(long now) {
    return unconsumed.get() > 0 ? 0 : now - receivedNanos;
  }

  /** Asks something that only shows whether the server answers. */
  void ask(long now) {
    receivedNanos = now;
    asked = true;
    send(() -> QUESTION);
  }

  boolean isAsked() {
    return asked;
  }

  void close() {
    stream.cancel();
  }

  @Override
  public void onMessage(ServerMessage message, Runnable consumed) {
    receivedNanos = System.nanoTime();
    asked = false;
    if (message.getProgress().getReceiving()) {
      onProgress();
    }
    unconsumed.incrementAndGet();
    owner.received(
        this,
        message,
        () -> {
          receivedNanos = System.nanoTime();
          unconsumed.decrementAndGet();
          consumed.run();
        });
  }

  @Override
  public void onProgress() {
    receivedNanos = System.nanoTime();
    transferNanos = receivedNanos;
  }

  @Override
  public void onClosed(Failure why) {
    owner.closed(this, why);
  }
}
