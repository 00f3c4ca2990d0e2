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

/** What a client sees of changes when the leader goes without a word. */
@Slow
@ExtendWith(ServersTell.class)
class LostLeaderIT {
  private static final Logger LOG = LoggerFactory.getLogger(LostLeaderIT.class);

  /** More than it takes on a busy machine, and less than gRPC needs to notice a dead connection. */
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
  void aClientThatOnlyWatchesSeesChangesSoonAfterWritesGoOn() throws IOException {
    servers = KvProcesses.start(folder);
    assertSeenSoonAfter("a kill", ServerProcess::kill, server -> servers.start(server));
    assertSeenSoonAfter("a freeze", ServerProcess::pause, ServerProcess::resume);
  }

  /** Its clients still reach it. */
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
