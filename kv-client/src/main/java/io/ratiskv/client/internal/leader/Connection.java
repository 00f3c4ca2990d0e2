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
 * One stream to a server, and the requests on it. The engine ignores messages from all connections
 * except its current ones: that to the leader, and that for stale gets.
 */
public final class Connection implements Transport.Listener<ServerMessage> {
  /** Receives the connection's events, on the transport's threads. */
  public interface Owner {
    void received(Connection from, ServerMessage message, Runnable consumed);

    void closed(Connection which, Failure why);
  }

  /** A read that checks whether the server is still the leader. Its key is unlikely to exist. */
  private static final ClientMessage PING =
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

  /** Whether a ping was sent since the last message arrived. */
  private volatile boolean pinged;

  /**
   * The requests awaiting a response, with their send times, oldest first. Guarded by the engine's
   * lock, as are all fields below.
   */
  private final Map<Object, Long> pending = new LinkedHashMap<>(16, 0.75f, true);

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

  /** Returns whether the server has confirmed that it is the leader. */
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

  /** Returns whether the server keeps the changes for the watches that a batch announces. */
  public boolean keepsStartingWatches() {
    return welcome.getKeepsStartingWatches();
  }

  public int featureLevel() {
    return Math.max(FeatureLevel.BASIC, welcome.getFeatureLevel());
  }

  /** Sends a request, and tracks it as pending until {@link #end} is called. */
  public void send(Object request, long now, Supplier<ClientMessage> message) {
    if (pending.isEmpty()) {
      receivedNanos = now;
    }
    pending.put(request, now);
    send(message);
  }

  public void send(Supplier<ClientMessage> message) {
    stream.send(message);
  }

  /** Returns whether the request was sent on this stream and still awaits a response. */
  public boolean awaits(Object request) {
    return pending.containsKey(request);
  }

  /**
   * Stops tracking a request that got a response or is no longer needed, and records its latency.
   */
  public void end(Object request) {
    Long sentNanos = pending.remove(request);
    if (sentNanos != null) {
      long now = System.nanoTime();
      latency.add(now - sentNanos, now);
    }
  }

  /** Returns the minimum recent response time; 0 before the first response. */
  public long latencyNanos() {
    return latency.get();
  }

  /** Returns whether the handshake or any request awaits a response. */
  public boolean isResponsePending() {
    return !ready || !pending.isEmpty();
  }

  /** Returns how long the oldest request has been pending, not counting slow transfers. */
  public long stalledNanos(long now) {
    return pending.isEmpty()
        ? 0
        : Math.min(now - pending.values().iterator().next(), now - transferNanos);
  }

  /**
   * Returns how long the server has been silent; 0 while the client has yet to contact it, or is
   * slow to consume its messages.
   */
  long silentNanos(long now) {
    return stream.isQueued() || unconsumed.get() > 0 ? 0 : now - receivedNanos;
  }

  boolean isOnStandby() {
    return stream.isOnStandby();
  }

  boolean isHandshaking() {
    return stream.isHandshaking();
  }

  /** Sends a request whose only purpose is to check that the server responds. */
  void ping(long now) {
    receivedNanos = now;
    pinged = true;
    send(() -> PING);
  }

  boolean isPinged() {
    return pinged;
  }

  void close() {
    stream.cancel();
  }

  @Override
  public void onMessage(ServerMessage message, Runnable consumed) {
    receivedNanos = System.nanoTime();
    pinged = false;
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
