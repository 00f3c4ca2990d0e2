package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests how soon a watching client sees changes after the leader fails silently. */
@Slow
@ExtendWith(ServerDiagnostics.class)
class LostLeaderIT {
  private static final Logger LOG = LoggerFactory.getLogger(LostLeaderIT.class);

  /** Longer than failover takes on a busy machine, but shorter than gRPC's keepalive detection. */
  private static final Duration SOON = Duration.ofSeconds(6);

  @TempDir Path folder;

  private KvProcesses servers;

  private interface Fault {
    void happen(ServerProcess leader) throws IOException;
  }

  @AfterEach
  void stop() {
    if (servers != null) {
      servers.close();
    }
  }

  @Test
  void aClientThatOnlyWatchesSeesChangesSoonAfterWritesResume() throws IOException {
    servers = KvProcesses.start(folder);
    assertSeenSoonAfter("a kill", ServerProcess::kill, server -> servers.start(server));
    assertSeenSoonAfter("a freeze", ServerProcess::pause, ServerProcess::resume);
  }

  /** Clients can still reach the partitioned leader. */
  @Test
  void aClientThatOnlyWatchesLeavesALeaderThatTheOthersHaveReplaced() throws IOException {
    Tool.NETWORK.require();
    try (PrivateNetwork network = new PrivateNetwork(KvProcesses.IDS)) {
      servers = KvProcesses.start(folder, (id, data) -> network.place(Placement.plain(data), id));
      assertSeenSoonAfter(
          "a cut", leader -> network.isolate(leader.id()), leader -> network.heal(leader.id()));
      servers.close();
    }
  }

  private void assertSeenSoonAfter(String what, Fault fault, Fault end) throws IOException {
    ServerProcess leader = servers.leader();
    try (KvClient writer = servers.client().build();
        KvClient watcher = servers.client().build();
        Mirror mirror = watcher.mirror(KeyRange.all())) {
      mirror.awaitVersion(writer.put("k", "before " + what).version());
      long start = System.nanoTime();
      fault.happen(leader);
      long version = writer.put("k", "after " + what).version();
      long written = System.nanoTime();
      mirror.awaitVersion(version);
      Duration late = Duration.ofNanos(System.nanoTime() - written);
      LOG.info("{}: written after {} ms, seen {} later", what, (written - start) / 1_000_000, late);
      assertThat(late).as("after %s", what).isLessThan(SOON);
    } finally {
      end.happen(leader);
    }
    Eventually.until("the leader follows", () -> leader.status().isPresent());
  }
}
