package io.ratiskv.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.v1.ServerMessage;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.channel.DefaultEventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A full heap can lose the report that a stream has ended. Such a stream must still time out. */
@Timeout(30)
class EndedStreamsTest {
  @Test
  void aTimeoutDoesNotWaitForADeadNetworkThreadToPoll() {
    EventLoop loop = new DefaultEventLoop();
    Link link = new Link(Endpoint.parse("127.0.0.1:1"), 0, Link.Use.LASTING, loop, Channels.PLAIN);
    long later = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
    assertThat(link.hasPolledSince(later)).isFalse();

    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    assertThat(link.hasPolledSince(later)).isTrue();
  }

  @Test
  void aStreamThatEndsBeforeItsTurnToConnectNoLongerCountsAsQueued() throws Exception {
    GrpcTransport transport = new GrpcTransport(Channels.PLAIN);
    try (ServerSocket silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
      Endpoint server = Endpoint.parse("127.0.0.1:" + silent.getLocalPort());
      CompletableFuture<Transport.Stream<?>> ended = new CompletableFuture<>();
      Runnable overfillOneTurn =
          () -> {
            for (int i = 0; i < ConnectQueue.ATTEMPTS_PER_TURN; i++) {
              transport.connect(server, new Ignoring());
            }
            Transport.Stream<?> last = transport.connect(server, new Ignoring());
            last.cancel();
            ended.complete(last);
          };
      transport.connect(server, new Ignoring()).runOnNetworkThread(overfillOneTurn);

      await().until(() -> !ended.get().isQueued());
    } finally {
      transport.close();
    }
  }

  private static final class Ignoring implements Transport.Listener<ServerMessage> {
    @Override
    public void onMessage(ServerMessage message, Runnable consumed) {}

    @Override
    public void onClosed(Failure why) {}
  }
}
