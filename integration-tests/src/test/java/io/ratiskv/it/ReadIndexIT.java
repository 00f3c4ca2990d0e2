package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests reads without concurrent writes: the leader confirms its leadership with a quorum and adds
 * nothing to the log. {@link StaleReadIT} shows that such reads are never stale.
 */
@Slow
class ReadIndexIT {
  private static final int READS = 20;

  /** Long election timeouts keep a leader from stepping down while the test partitions it. */
  @RegisterExtension final KvCluster cluster = KvCluster.of(3).withStableLeader();

  @Test
  void readsWithoutWritesAddNothingToTheLog() {
    try (KvClient kv = cluster.client()) {
      kv.put("k", "v");
      readWithoutAnEntry(kv);

      // One follower is enough for a quorum.
      cluster.kill(cluster.followers().get(0));
      readWithoutAnEntry(kv);
    }
  }

  /**
   * Asserts that reads add no log entry. Retries, because after a slow leadership check on a busy
   * machine, reads use barrier entries until one succeeds.
   */
  private void readWithoutAnEntry(KvClient kv) {
    Eventually.eventually(
        "reads that add nothing to the log",
        () -> {
          long logged = nextIndex();
          for (int i = 0; i < READS; i++) {
            assertThat(kv.get("k").valueAsString()).isEqualTo("v");
          }
          assertThat(nextIndex()).isEqualTo(logged);
        });
  }

  private long nextIndex() {
    return cluster.division(cluster.leader()).getRaftLog().getNextIndex();
  }

  @Test
  void aLeaderWithoutAQuorumServesNoRead() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.put("k", "v"));
      String leader = cluster.leader();
      try (RawClient client = cluster.raw(leader)) {
        client.send(Messages.read(1, "k"));
        client.await("an answer", m -> RawClient.answersRead(m, 1));

        // The server still believes that it is the leader, but no follower confirms it. The read
        // falls back to a log entry, which can't commit.
        cluster.isolate(leader);
        long logged = cluster.division(leader).getRaftLog().getNextIndex();
        client.send(Messages.read(2, "k"));
        Eventually.until(
            "an entry for the read",
            () -> cluster.division(leader).getRaftLog().getNextIndex() > logged);
        assertThat(client.poll(m -> RawClient.answersRead(m, 2), Duration.ZERO)).isEmpty();

        cluster.heal();
        ServerMessage answer = client.await("an answer", m -> RawClient.answersRead(m, 2));
        assertThat(answer.hasRead() || answer.hasRefusal()).isTrue();
      }
      assertThat(session.read("k")).isEqualTo("v");
    }
  }
}
