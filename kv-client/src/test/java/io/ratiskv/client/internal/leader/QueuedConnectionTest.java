package io.ratiskv.client.internal.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class QueuedConnectionTest {
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  /** Otherwise clients that connect together would time each other out, and start over. */
  @Test
  void theWaitForATurnToConnectDoesNotCountAsSilenceOfTheServer() {
    Queueing transport = new Queueing();
    long now = System.nanoTime();
    Connection connection =
        new Connection(new Endpoint("h1", 1), transport, new Ignoring(), now - HOUR);
    assertThat(connection.silentNanos(now)).isZero();

    connection.onProgress();
    transport.isQueued = false;
    assertThat(connection.silentNanos(now + HOUR)).isBetween(HOUR / 2, HOUR);
  }

  @Test
  void aServerIsNotSilentUntilThisProcessHasReadItsConnection() {
    Queueing transport = new Queueing();
    transport.isQueued = false;
    Connection connection = new Connection(new Endpoint("h1", 1), transport, new Ignoring(), 0);
    assertThat(connection.isSilentFor(HOUR, 2 * HOUR)).isFalse();

    transport.polledNanos = HOUR;
    assertThat(connection.isSilentFor(HOUR, 2 * HOUR)).isTrue();
  }

  private static final class Queueing implements Transport {
    boolean isQueued = true;
    long polledNanos;

    @Override
    public Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener) {
      return new Stream<>() {
        @Override
        public void send(Supplier<ClientMessage> message) {}

        @Override
        public boolean isQueued() {
          return isQueued;
        }

        @Override
        public boolean hasPolledSince(long nanos) {
          return polledNanos >= nanos;
        }

        @Override
        public void cancel() {}
      };
    }

    @Override
    public Stream<ScanRequest> scan(
        Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener) {
      throw new AssertionError("no scan is expected");
    }

    @Override
    public Stream<WatchRequest> watch(
        Endpoint endpoint, long epoch, Listener<WatchReply> listener) {
      throw new AssertionError("no watch is expected");
    }

    @Override
    public void close() {}
  }

  private static final class Ignoring implements Connection.Owner {
    @Override
    public void received(Connection from, ServerMessage message, Runnable consumed) {}

    @Override
    public void closed(Connection which, Failure why) {}
  }
}
