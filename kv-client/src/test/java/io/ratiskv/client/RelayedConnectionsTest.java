package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.net.Channels;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.GrpcTransport;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests on which connections the transport puts a relayed session and its watches. */
class RelayedConnectionsTest {
  @Test
  void aRelayedSessionSharesItsConnectionWithAWatchOnlyWhileThatIsAllowed() {
    try (FakeCluster cluster = new FakeCluster(1);
        Transport transport = new GrpcTransport(Channels.PLAIN)) {
      Endpoint relay = Endpoint.parse(cluster.endpoint(0)).relay();
      CompletableFuture<Void> moved = new CompletableFuture<>();
      transport.connect(relay, new FirstReply<>()).carrySession(() -> moved.complete(null));
      assertThat(watch(transport, relay).isOnLastingConnection()).isFalse();

      transport.reset();
      transport.separateRelayed(false);
      assertThat(watch(transport, relay).isOnLastingConnection()).isTrue();
      assertThat(moved).isNotDone();

      transport.separateRelayed(true);
      Harness.result(moved);
    }
  }

  private static Transport.Stream<WatchRequest> watch(Transport transport, Endpoint relay) {
    FirstReply<WatchReply> first = new FirstReply<>();
    Transport.Stream<WatchRequest> stream = transport.watch(relay, 0, first);
    stream.send(WatchRequest::getDefaultInstance);
    Harness.result(first.reply);
    return stream;
  }

  private static final class FirstReply<M> implements Transport.Listener<M> {
    final CompletableFuture<M> reply = new CompletableFuture<>();

    @Override
    public void onMessage(M message, Runnable consumed) {
      reply.complete(message);
    }

    @Override
    public void onClosed(Failure why) {
      reply.completeExceptionally(new AssertionError(why.text()));
    }
  }
}
