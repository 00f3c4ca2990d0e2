package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import org.jspecify.annotations.Nullable;

/** A short-lived connection that only fetches a server's {@link Welcome}. Its owner polls it. */
final class Probe implements Transport.Listener<ServerMessage> {
  private final Endpoint endpoint;
  private final long deadlineNanos;
  private final Transport.Stream<ClientMessage> stream;
  private volatile @Nullable Welcome welcome;
  private volatile boolean hasEnded;

  Probe(Transport transport, Endpoint endpoint, ClientMessage hello, long deadlineNanos) {
    this.endpoint = endpoint;
    this.deadlineNanos = deadlineNanos;
    this.stream = transport.connect(endpoint, this);
    stream.send(() -> hello);
  }

  Endpoint endpoint() {
    return endpoint;
  }

  /** Whether the server has responded, failed or timed out. */
  boolean isDone(long now) {
    return hasEnded || now - deadlineNanos > 0;
  }

  /** Closes the connection. Returns what the server sent, or null if it sent no welcome. */
  @Nullable Welcome finish() {
    stream.cancel();
    return welcome;
  }

  @Override
  public void onMessage(ServerMessage message, Runnable consumed) {
    if (message.hasWelcome()) {
      welcome = message.getWelcome();
    }
    hasEnded = true;
  }

  @Override
  public void onClosed(Failure why) {
    hasEnded = true;
  }
}
