package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests rolling restarts while clients keep running. */
@Slow
class RollingRestartIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @TempDir Path folder;

  private KvProcesses servers;

  @BeforeEach
  void prepare() {
    servers = KvProcesses.prepare(folder.resolve("servers"));
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  /** Nothing else is written, so no client entry advances the cluster's time. */
  @Test
  void aKeyExpiresOnTimeEvenIfAllServersOfAnIdleClusterRestart() throws IOException {
    servers.startAll();
    Duration ttl = Duration.ofSeconds(15);
    try (KvClient kv = servers.client().build()) {
      long called = System.nanoTime();
      kv.put("brief", "", Expiry.after(ttl));
      ServerProcess first = servers.leader();
      for (ServerProcess server : servers.allBut(first)) {
        restart(server);
      }
      restart(first);
      long killed = System.nanoTime();
      servers.leader().kill();
      Eventually.until("the key has expired", () -> !kv.get("brief").found());
      long expired = System.nanoTime();
      assertThat(Duration.ofNanos(expired - called)).isGreaterThanOrEqualTo(ttl);
      // However long the restarts took, the last leader did not restart the TTL.
      assertThat(Duration.ofNanos(expired - killed)).isLessThan(ttl);
    }
  }

  @Test
  void theLeadershipIsTransferredByAnOperatorAndByALeaderThatIsStopped() throws IOException {
    servers.startAll();
    try (AppendLoad load =
            AppendLoad.start(2, () -> servers.client().timeout(TIMEOUT).buildAsync());
        KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT);
        KvClient reader = servers.client().build()) {
      load.awaitMore(100);
      // A follower that started before its peers still backs off from their refused connections,
      // so it would get no votes. After a restart, none of its connections has been refused.
      restart(servers.follower());
      ServerProcess next = servers.follower();
      ServerProcess before = servers.leader();
      long term = before.awaitStatus().raft().term();
      admin.transferLeadership(before.endpoint(), next.id());
      assertThat(next.awaitStatus().raft().role()).isEqualTo(ServerStatus.Role.LEADER);
      assertThat(next.awaitStatus().raft().term()).isGreaterThan(term);
      load.awaitMore(100);
      next.stop();
      // The others would also elect a leader soon after the process exits, without a transfer.
      assertThat(next.lastOutput()).contains("transferred leadership to");
      assertThat(servers.allBut(next))
          .anyMatch(server -> server.awaitStatus().raft().role() == ServerStatus.Role.LEADER);
      load.awaitMore(100);
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
    }
  }

  private void restart(ServerProcess server) throws IOException {
    server.stop();
    servers.start(server);
    servers.awaitUp(server);
  }
}
