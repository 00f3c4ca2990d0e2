package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.statemachine.core.KvState;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Servers restart with their data and recover from the log alone, without a snapshot. */
class RestartIT {
  @RegisterExtension final KvCluster cluster = KvCluster.of(3);

  @Test
  void noWriteIsLostWhileTheServersRestartOneByOne() throws IOException {
    try (AppendLoad load = AppendLoad.start(4, cluster::asyncClient);
        KvClient reader = cluster.client()) {
      for (String id : cluster.ids()) {
        load.awaitMore(200);
        cluster.restart(id);
        load.awaitMore(100);
      }
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      cluster.awaitEqualDigests();
    }
  }

  @Test
  void serversThatRestartTogetherReplayTheirLogsToTheSameState() throws IOException {
    try (RawSession session = new RawSession(cluster)) {
      // Write two batches in a raw session that stays open. The Java client would reopen its
      // session after losing the connection, which would add an entry.
      BatchReply first = session.applied(1, 1, Messages.append("raw", "a"));
      BatchReply second = session.applied(2, 1, Messages.append("raw", "b"));
      KvState.DigestAt digest = cluster.awaitEqualDigests();

      // All servers restart, and rebuild the same state from the log.
      cluster.restartAll();
      for (String id : cluster.ids()) {
        Eventually.eventually(
            "the state of " + id, () -> assertThat(cluster.state(id).digest()).isEqualTo(digest));
        assertThat(cluster.state(id).sessions()).isEqualTo(1);
        assertThat(cluster.stateMachine(id).getLatestSnapshot()).isNull();
      }

      // The old batches and the old nonce are still deduplicated.
      assertThat(session.applied(1, 1, Messages.append("raw", "a")))
          .isEqualTo(first.toBuilder().setDuplicate(true).build());
      assertThat(session.applied(2, 1, Messages.append("raw", "b")))
          .isEqualTo(second.toBuilder().setDuplicate(true).build());
      assertThat(session.reopen()).isEqualTo(session.id());

      // The session continues.
      session.applied(3, 3, Messages.append("raw", "c"));
      assertThat(session.read("raw")).isEqualTo("abc");
      assertThat(cluster.awaitEqualDigests().index()).isGreaterThan(digest.index());
    }
  }

  @Test
  void anIdleClientKeepsItsSessionWhenAllServersRestart() throws IOException {
    try (KvClient kv = cluster.client()) {
      // The client has a session, but no call in flight.
      kv.append("key", "a");
      cluster.restartAll();

      // The client finds the new leader and continues.
      assertThat(kv.get("key").valueAsString()).isEqualTo("a");
      assertThat(kv.append("key", "b").length()).isEqualTo(2);
      Eventually.eventually(
          "one session, the old one",
          () -> assertThat(cluster.state(cluster.leader()).sessions()).isEqualTo(1));
    }
  }

  @Test
  void noWriteIsLostWhenAllServersRestartTogether() throws IOException {
    try (AppendLoad load = AppendLoad.start(4, cluster::asyncClient);
        KvClient reader = cluster.client()) {
      load.awaitMore(500);
      cluster.restartAll();
      load.awaitMore(500);
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      cluster.awaitEqualDigests();
    }
  }
}
