package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A server that needs purged log entries gets a snapshot from the leader and then works normally.
 */
class SnapshotInstallIT {
  @RegisterExtension
  final KvCluster cluster =
      KvCluster.of(3, new SnapshotPolicy(32 << 10, SnapshotPolicy.NEVER), 8 << 10)
          .withLargeIndex()
          .withEngines(Engines.MIXED);

  @Test
  void aFollowerThatWasDownGetsASnapshotWhenItsEntriesWerePurged() throws IOException {
    aServerCatchesUpByASnapshot(false);
  }

  /**
   * Operators must not wipe a voter, since it would forget its votes and acknowledgements. This
   * test does so to force a snapshot install on an empty server.
   */
  @Slow
  @Test
  void aServerWithoutDataGetsASnapshot() throws IOException {
    aServerCatchesUpByASnapshot(true);
  }

  private void aServerCatchesUpByASnapshot(boolean wiped) throws IOException {
    try (AppendLoad load = AppendLoad.start(3, cluster::asyncClient);
        KvClient reader = cluster.client();
        RawSession session = new RawSession(cluster)) {
      // One batch is applied everywhere, and a second while a follower is down.
      BatchReply first = session.applied(1, 1, Messages.append("key", "a"));
      String away = cluster.followers().get(0);
      cluster.kill(away);
      BatchReply second = session.applied(2, 1, Messages.append("key", "b"));
      long logged = cluster.division(cluster.leader()).getRaftLog().getNextIndex();

      // Writes continue until the entries that the follower needs are purged.
      for (String id : cluster.idsBut(away)) {
        Eventually.until(
            id + " has purged what " + away + " lacks",
            () -> cluster.division(id).getRaftLog().getStartIndex() >= logged);
      }

      // The follower restarts under load and is sent a snapshot.
      if (wiped) {
        cluster.wipeAndRestart(away);
      } else {
        cluster.restart(away);
      }
      Eventually.until("an installed snapshot", () -> cluster.links().installs(away) > 0);
      load.awaitMore(300);
      load.stop();
      cluster.awaitEqualDigests();
      assertThat(load.failures()).isEmpty();

      // As the leader, it deduplicates the old batches, which it knows only from the snapshot.
      cluster.elect(away);
      assertThat(session.applied(1, 1, Messages.append("key", "a")))
          .isEqualTo(first.toBuilder().setDuplicate(true).build());
      assertThat(session.applied(2, 1, Messages.append("key", "b")))
          .isEqualTo(second.toBuilder().setDuplicate(true).build());
      session.applied(3, 3, Messages.append("key", "c"));
      assertThat(session.read("key")).isEqualTo("abc");
      load.verify(reader);

      // It can also restart from the installed snapshot.
      cluster.restart(away);
      cluster.awaitEqualDigests();
    }
  }

  @Slow
  @Test
  void aPartitionedFollowerGetsASnapshotWhenItsEntriesWerePurged() {
    try (AppendLoad load = AppendLoad.start(3, cluster::asyncClient);
        KvClient reader = cluster.client()) {
      // The follower keeps running, so the snapshot must replace its live state.
      load.awaitMore(100);
      String away = cluster.followers().get(0);
      cluster.isolate(away);
      // The second round also purges entries sent during the first, which may still arrive.
      for (int i = 0; i < 2; i++) {
        long sent = cluster.division(cluster.leader()).getRaftLog().getNextIndex();
        for (String id : cluster.idsBut(away)) {
          // If a transfer has begun and hangs, a leader with RocksDB holds its log for a minute.
          await(id + " has purged what " + away + " lacks")
              .atMost(Eventually.TIMEOUT.plusMinutes(1))
              .until(() -> cluster.division(id).getRaftLog().getStartIndex() > sent);
        }
      }
      cluster.heal();
      Eventually.until("an installed snapshot", () -> cluster.links().installs(away) > 0);
      load.awaitMore(300);
      load.stop();
      cluster.awaitEqualDigests();

      // The follower can serve as leader. Transfer the leadership, because it may not start an
      // election itself; see ratis-notes.md.
      Eventually.until(
          away + " leads",
          () -> {
            return cluster.leader().equals(away)
                || cluster.transferLeadership(cluster.leader(), away, Duration.ofSeconds(3));
          });
      load.verify(reader);
      assertThat(load.failures()).isEmpty();
    }
  }
}
