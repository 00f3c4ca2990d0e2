package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Reads without writes beside them: the leader asks the other servers whether it still leads, and
 * adds nothing to the log. {@link StaleReadIT} shows that no such read is stale.
 */
@Slow
class ReadIndexIT {
  private static final int READS = 20;

  /** A leader keeps its leadership while the test cuts it off. */
  @RegisterExtension
  final KvCluster cluster =
      KvCluster.of(3).withElectionTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(7));

  @Test
  void readsWithoutWritesAddNothingToTheLog() {
    try (KvClient kv = cluster.client()) {
      kv.put("k", "v");
      readWithoutAnEntry(kv);

      // One of the others is enough.
      cluster.kill(cluster.followers().get(0));
      readWithoutAnEntry(kv);
    }
  }

  /** Again where a proof took too long on a busy machine: the next second's reads take entries. */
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
  void aLeaderWithoutFollowersAnswersNoRead() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.put("k", "v"));
      String leader = cluster.leader();
      try (RawClient client = cluster.raw(leader)) {
        client.send(Messages.read(1, "k"));
        client.await("an answer", m -> RawClient.answersRead(m, 1));

        // It still believes that it leads, but no follower confirms it: the read needs a log
        // entry, which isn't committed.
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
