package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class UnreachablePeersTest {
  private static final Duration AT_MOST = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void aServerThatLostItsLeaderReportsWhyItsPeersDoNotRespond() throws IOException {
    try (RaftServers servers = RaftServers.start(directory, 3, true, settings -> {})) {
      servers.awaitLeader(AT_MOST);
      RaftServer last = servers.running().get(0);
      await().until(() -> servers.division(last).getRaftLog().getFlushIndex() >= 0);
      UnreachablePeers silent =
          new UnreachablePeers(new RatisRaft(servers.division(last), AddressBook.STORED));
      silent.check();
      assertThat(silent.list()).isEmpty();

      servers.end(servers.running().get(2));
      servers.end(servers.running().get(1));

      String each = " at 127.0.0.1:\\d+ \\(Connection refused.*\\)";
      await()
          .atMost(AT_MOST)
          .untilAsserted(() -> {
            silent.check();
            assertThat(silent.list()).matches("n2" + each + ", n3" + each);
          });
    }
  }
}
