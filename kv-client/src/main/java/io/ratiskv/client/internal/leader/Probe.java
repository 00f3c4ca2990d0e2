package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import org.jspecify.annotations.Nullable;

/** A connection that only fetches a server's {@link Welcome}. Its owner polls it. */
final class Probe implements Transport.Listener<ServerMessage> {
  private final Endpoint endpoint;
  private final long deadlineNanos;
  private final Runnable onChange;
  private final Transport.Stream<ClientMessage> stream;
  private volatile @Nullable Welcome welcome;
  private volatile @Nullable Failure failure;

  /**
   * Connects to a server and sends the Hello.
   *
   * @param onChange runs on a transport thread when the server responds or the connection closes
   */
  Probe(
      Transport transport,
      Endpoint endpoint,
      ClientMessage hello,
      long deadlineNanos,
      Runnable onChange) {
    this.endpoint = endpoint;
    this.deadlineNanos = deadlineNanos;
    this.onChange = onChange;
    this.stream = transport.connect(endpoint, this);
    stream.send(() -> hello);
  }

  Endpoint endpoint() {
    return endpoint;
  }

  /** Returns whether the server has responded, or the probe has failed or timed out. */
  boolean isDone(long now) {
    return welcome != null || failure != null || now - deadlineNanos > 0;
  }

  /** Returns the server's Welcome, or null if none has arrived. */
  @Nullable Welcome welcome() {
    return welcome;
  }

  /** Returns why the connection was rejected or closed; null while it is open. */
  @Nullable Failure failure() {
    return failure;
  }

  /** Closes the connection. Returns the server's Welcome, or null if none has arrived. */
  @Nullable Welcome finish() {
    stream.cancel();
    return welcome;
  }

  @Override
  public void onMessage(ServerMessage message, Runnable consumed) {
    if (message.hasWelcome()) {
      welcome = message.getWelcome();
    } else if (welcome == null && message.hasRefusal()) {
      failure = Refusals.failure(message.getRefusal());
    }
    consumed.run();
    onChange.run();
  }

  @Override
  public void onClosed(Failure why) {
    if (failure == null) {
      failure = why;
    }
    onChange.run();
  }
}
