package io.ratiskv.ratis.server.replication;

import io.ratiskv.protocol.RecentMinimum;
import io.ratiskv.ratis.server.settings.RaftSettings;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The state of this server's two connections to one peer: what is unacknowledged on them, and for
 * how long. Ratis uses one connection for heartbeats, and one for entries, snapshots and votes.
 *
 * <p>A connection is dead when a heartbeat or a ping gets no response. A slow disk delays neither.
 * A slow link delays a ping behind the data, so acknowledged data counts as a response, and a large
 * message extends the timeout. Thread-safe.
 */
public final class PeerLink {

  /** The timeout grows with each reconnect up to this factor, as a TLS handshake may be slow. */
  private static final int MAX_TIMEOUT_FACTOR = 3;

  /** A replication or snapshot stream. */
  interface Stream {
    void cancel();
  }

  /** A message that awaits its response; 0 bytes for a heartbeat. */
  private record Sent(int bytes, long nanos) {}

  /** Measures the time since the oldest request that has not been followed by any response. */
  private static final class Silence {
    private boolean isWaiting;
    private long sinceNanos;

    void requested(long now) {
      if (!isWaiting) {
        isWaiting = true;
        sinceNanos = now;
      }
    }

    long nanos(long now) {
      return isWaiting ? now - sinceNanos : 0;
    }
  }

  private final LongSupplier nanoTime;
  private final Map<Stream, Queue<Sent>> streams = new HashMap<>();
  private final Silence data = new Silence();
  private final Silence heartbeats = new Silence();
  private final RecentMinimum roundTrip = new RecentMinimum(Duration.ofSeconds(4));

  /** The messages in flight on the stream that last sent data; reset when a new stream opens. */
  private Queue<Sent> current = new ArrayDeque<>();

  private boolean isProbing;
  private long unacknowledgedBytes;
  private long lastWriteNanos;
  private int reconnects;

  PeerLink(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  synchronized void opened(Stream stream) {
    streams.put(stream, new ArrayDeque<>());
    current = new ArrayDeque<>();
    isProbing = true;
  }

  /** Records a message of that size with entries or snapshot data; 0 bytes for a heartbeat. */
  synchronized void sent(Stream stream, int bytes) {
    long now = nanoTime.getAsLong();
    Queue<Sent> pending = streams.get(stream);
    if (pending != null) {
      pending.add(new Sent(bytes, now));
      unacknowledgedBytes += bytes;
      current = bytes > 0 ? pending : current;
    }
    if (bytes == 0) {
      heartbeats.requested(now);
    }
  }

  /** Records the response to the oldest message of a stream. */
  synchronized void acknowledged(Stream stream) {
    Queue<Sent> pending = streams.get(stream);
    Sent first = pending == null ? null : pending.poll();
    if (first == null) {
      return;
    }
    long now = nanoTime.getAsLong();
    heartbeats.isWaiting &= first.bytes() > 0;
    if (first.bytes() > 0) {
      data.isWaiting = false;
      unacknowledgedBytes -= first.bytes();
      lastWriteNanos = now - first.nanos();
      isProbing &= !current.isEmpty();
    }
    roundTrip.add(now - first.nanos(), now);
  }

  /** Records that the oldest message of a stream did not match the follower's log. */
  synchronized void rejected(Stream stream) {
    acknowledged(stream);
    isProbing = true;
  }

  synchronized void closed(Stream stream) {
    Queue<Sent> pending = streams.remove(stream);
    if (pending != null) {
      pending.forEach(message -> unacknowledgedBytes -= message.bytes());
      pending.clear();
      isProbing = true;
    }
  }

  /** Stops expecting a heartbeat response, because replication to the peer has stopped. */
  public synchronized void replicationStopped() {
    heartbeats.isWaiting = false;
  }

  /** Records a ping, and returns its time for {@link #pingAnswered}. */
  synchronized long pinged() {
    long now = nanoTime.getAsLong();
    data.requested(now);
    return now;
  }

  /** Records the response to a ping, and returns whether it ends an outage. */
  synchronized boolean pingAnswered(long sentNanos) {
    long now = nanoTime.getAsLong();
    data.isWaiting = false;
    roundTrip.add(now - sentNanos, now);
    boolean hasRecovered = reconnects > 0 && !heartbeats.isWaiting;
    if (hasRecovered) {
      reconnects = 0;
    }
    return hasRecovered;
  }

  /** Returns whether the connections have to be replaced. */
  synchronized boolean isDead(Duration timeout) {
    long now = nanoTime.getAsLong();
    long allowed = timeout.toNanos() * Math.min(reconnects + 1, MAX_TIMEOUT_FACTOR);
    long inTransit = 0;
    for (Queue<Sent> pending : streams.values()) {
      inTransit += pending.isEmpty() ? 0 : pending.element().bytes();
    }
    long transfer = TimeUnit.SECONDS.toNanos(inTransit) / RaftSettings.MIN_BYTES_PER_SECOND;
    // While pings succeed, a busy peer is more likely than a dead heartbeat connection.
    long heartbeatAllowed =
        data.nanos(now) > allowed ? allowed : timeout.toNanos() * MAX_TIMEOUT_FACTOR;
    return heartbeats.nanos(now) > heartbeatAllowed || data.nanos(now) > allowed + transfer;
  }

  /** Restarts the timeouts for new connections, and returns the streams of the old ones. */
  synchronized List<Stream> reconnecting() {
    data.isWaiting = false;
    heartbeats.isWaiting = false;
    reconnects = Math.min(reconnects + 1, MAX_TIMEOUT_FACTOR);
    return List.copyOf(streams.keySet());
  }

  /** Returns whether the peer has responded since the connections were last replaced. */
  public synchronized boolean isUp() {
    return reconnects == 0;
  }

  /** Returns the bytes of entries and snapshot data in flight. */
  public synchronized long unacknowledgedBytes() {
    return unacknowledgedBytes;
  }

  /**
   * Returns whether the end of the follower's log is uncertain. That holds from a new or broken
   * stream, or a rejection, until the follower has accepted the last data in flight.
   */
  public synchronized boolean isProbing() {
    return isProbing;
  }

  /**
   * Returns whether further entries have to wait. While probing, only one message is in flight.
   * Otherwise each rejection would resend entries that are still in transit, and the duplicates
   * would be rejected in turn.
   */
  public synchronized boolean isFull(long windowBytes) {
    return unacknowledgedBytes >= windowBytes || (isProbing && !current.isEmpty());
  }

  /** Returns the peer's write latency: that of its last write, or of a longer one in progress. */
  public synchronized long writeNanos() {
    long longest = lastWriteNanos;
    for (Queue<Sent> pending : streams.values()) {
      if (!pending.isEmpty()) {
        longest = Math.max(longest, nanoTime.getAsLong() - pending.element().nanos());
      }
    }
    return longest;
  }

  /** Returns the network round-trip time: the fastest recent response, or 0 before the first. */
  public synchronized long roundTripNanos() {
    return roundTrip.get();
  }
}
