package io.ratiskv.ratis.server.replication;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.ScriptedLeader;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.NetUtils;
import org.junit.jupiter.api.Test;

class PeerPingTest extends ScriptedLeader {
  /** With gRPC's backoff, so many attempts would take a quarter of an hour. */
  private static final int ATTEMPTS = 20;

  @Test
  void eachFailedPingMakesTheConnectionTryAgainWithoutABackoff() throws IOException {
    start(true);
    RaftPeer n2 = requireNonNull(n1().getGroup().getPeer(RaftPeerId.valueOf("n2")));
    AtomicInteger attempts = new AtomicInteger();
    try (ServerSocketChannel port = ServerSocketChannel.open()) {
      port.bind(NetUtils.createSocketAddr(n2.getAddress())).configureBlocking(false);

      await()
          .pollInterval(Duration.ofMillis(10))
          .untilAsserted(() -> {
            var _ = PeerPing.send(n1().getRaftServer(), n2.getId());
            try (SocketChannel connection = port.accept()) {
              attempts.addAndGet(connection == null ? 0 : 1);
            }
            assertThat(attempts).hasValue(ATTEMPTS);
          });
    }
  }
}
