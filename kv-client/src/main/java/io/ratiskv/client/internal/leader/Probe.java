package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.RefusalFailures;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import org.jspecify.annotations.Nullable;

/** A stream that fetches a server's {@link Welcome}. Its creator polls it. */
final class Probe implements Connection.Owner {
  private final Endpoint endpoint;
  private final long deadlineNanos;
  private final Runnable onChange;
  private final Connection connection;
  private volatile @Nullable Welcome welcome;
  private volatile @Nullable Failure failure;

  /** Receives the connection's events after {@link #share}; null before. */
  private volatile Connection.@Nullable Owner user;

  /**
   * Connects to a server and sends the Hello.
   *
   * @param onChange runs on a transport thread when the server responds or the connection closes
   */
  Probe(ClusterGuard guard, Endpoint endpoint, long deadlineNanos, Runnable onChange) {
    this.endpoint = endpoint;
    this.deadlineNanos = deadlineNanos;
    this.onChange = onChange;
    this.connection = guard.connect(endpoint, guard.hello(), this, System.nanoTime());
  }

  /** Returns the connection, for requests of {@code owner}. The Welcome must have arrived. */
  Connection share(Connection.Owner owner) {
    user = owner;
    return connection;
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

  /** See {@link Connection#close}. */
  void close(boolean keepsConnection) {
    connection.close(keepsConnection);
  }

  @Override
  public void received(Connection from, ServerMessage message, Runnable consumed) {
    Connection.Owner owner = user;
    if (owner != null) {
      owner.received(from, message, consumed);
      return;
    }
    if (message.hasWelcome()) {
      welcome = message.getWelcome();
    } else if (welcome == null && message.hasRefusal()) {
      failure = RefusalFailures.failure(message.getRefusal());
    }
    consumed.run();
    onChange.run();
  }

  @Override
  public void closed(Connection which, Failure why) {
    if (failure == null) {
      failure = why;
    }
    Connection.Owner owner = user;
    if (owner != null) {
      owner.closed(which, why);
    }
    onChange.run();
  }
}
