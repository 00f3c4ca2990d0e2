package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests watches and leases after the leader fails silently. */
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

  @Test
  void leasesOutlastTheirTtlAndMirrorsFollowWhileTheLeaderHangsAlsoBehindARelay()
      throws IOException {
    servers = KvProcesses.start(folder);
    ServerProcess leader = servers.leader();
    String relay = servers.all().stream().filter(each -> each != leader).toList().get(1).endpoint();
    Duration ttl = Duration.ofSeconds(10);
    try (KvClient direct = servers.client().build();
        KvClient relayed =
            Firewall.around(KvClient.builder(), null, other -> !other.equals(relay))
                .endpoints(relay)
                .build();
        Mirror mirror = relayed.mirror(KeyRange.all())) {
      List<Lease> leases = List.of(direct.lease(ttl), relayed.lease(ttl));
      // The worst moment is just before a renewal.
      Eventually.until("a renewal is near", () -> leases.get(0).remaining().toMillis() < 7000);

      leader.pause();

      await()
          .during(ttl)
          .atMost(ttl.multipliedBy(2))
          .until(() -> leases.stream().allMatch(Lease::isHeld));
      assertThat(mirror.outOfContact()).isZero();
      mirror.awaitVersion(direct.put("k", "after").version());
    } finally {
      leader.resume();
    }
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
