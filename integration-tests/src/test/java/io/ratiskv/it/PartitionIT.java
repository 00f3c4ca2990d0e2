package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AppendResult;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.PutResult;
import io.ratiskv.protocol.v1.BatchReply;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ServerMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Partitions between servers, with clients that reach both sides. */
class PartitionIT {
  private static final int PARTITIONS = 5;

  @RegisterExtension
  final KvCluster cluster = KvCluster.of(3).withElectionTimeout(Duration.ofMillis(500));

  @Test
  void writesPendingAtAPartitionedLeaderAreAppliedAtMostOnce() {
    int refusedAsUnknown = 0;
    try (RawSession session = new RawSession(cluster)) {
      String expected = "";
      for (int n = 1; n <= PARTITIONS; n++) {
        String old = cluster.leader();
        String token = "<" + n + ">";
        try (RawClient stranded = cluster.raw(old)) {
          // The leader is partitioned, and then receives a write.
          cluster.isolate(old);
          stranded.send(Messages.batch(session.id(), n, n, Messages.append("log", token)));

          // The old leader never acknowledges the write.
          String next = cluster.leaderOtherThan(old);
          assertThat(next).isNotEqualTo(old);
          Optional<ServerMessage> early =
              stranded.poll(ServerMessage::hasApplied, Duration.ofMillis(1));
          assertThat(early).isEmpty();
          ServerMessage answer = stranded.answer(session.id(), n);
          assertThat(answer.getRefusal().getCode()).isEqualTo(Code.NOT_LEADER);
          refusedAsUnknown += answer.getRefusal().getUnknown() ? 1 : 0;

          // After the partition heals, the batch is resent to the new leader and applied once.
          cluster.heal();
          BatchReply reply = session.applied(n, n, Messages.append("log", token));
          expected += token;
          assertThat(reply.getResult().getNumbersList()).containsExactly((long) expected.length());

          // A client that missed this reply would send the batch once more.
          assertThat(session.applied(n, n, Messages.append("log", token)))
              .isEqualTo(reply.toBuilder().setDuplicate(true).build());
          assertThat(session.read("log")).isEqualTo(expected);
        } finally {
          cluster.heal();
        }
      }
      // A batch that reached the old leader's log was reported with an unknown outcome.
      assertThat(refusedAsUnknown).isPositive();
      cluster.awaitEqualDigests();
    }
  }

  @Test
  void callsToAMinorityCompleteOnceThePartitionHeals() {
    try (KvClient all = cluster.client()) {
      all.put("k", "before");
      String old = cluster.leader();
      String only = cluster.endpoint(old);
      AtomicBoolean isCutOff = new AtomicBoolean(true);
      KvClientBuilder behindFirewall =
          Firewall.around(KvClient.builder(), null, other -> isCutOff.get() && !other.equals(only));
      try (KvClient minority = behindFirewall.endpoints(only).timeout(Eventually.TIMEOUT).build()) {
        // A client that reaches only the leader is partitioned together with it.
        assertThat(minority.get("k").valueAsString()).isEqualTo("before");
        cluster.isolate(old);
        CompletableFuture<AppendResult> append = minority.async().append("minority", "x");
        CompletableFuture<GetResult> get = minority.async().get("k");

        // The majority remains available.
        PutResult put = all.put("k", "after");
        assertThat(all.get("k").version()).isEqualTo(put.version());
        Eventually.until("the old leader steps down", () -> !cluster.info(old).isLeader());
        assertThat(append).isNotDone();
        assertThat(get).isNotDone();

        // After healing, both calls complete: the append is not lost, and the read is not stale.
        isCutOff.set(false);
        cluster.heal();
        assertThat(append.join().length()).isEqualTo(1);
        assertThat(get.join().valueAsString()).isEqualTo("after");
        assertThat(all.get("minority").valueAsString()).isEqualTo("x");
      } finally {
        cluster.heal();
      }
      cluster.awaitEqualDigests();
    }
  }

  @Test
  void aFollowerThatReturnsFromAPartitionDoesNotUnseatTheLeader() {
    try (AppendLoad load = AppendLoad.start(3, cluster::asyncClient);
        KvClient reader = cluster.client()) {
      load.awaitMore(100);
      String follower = cluster.followers().get(0);
      cluster.isolate(follower);
      load.awaitMore(300);

      // The follower can't win a pre-vote, so its term doesn't grow.
      Eventually.until("it misses its leader", () -> cluster.info(follower).getLeaderId() == null);
      long term = cluster.info(cluster.leader()).getCurrentTerm();
      load.awaitMore(300);
      assertThat(cluster.info(follower).getCurrentTerm()).isLessThanOrEqualTo(term);

      // The follower catches up once the partition heals.
      cluster.heal();
      load.awaitMore(100);
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      cluster.awaitEqualDigests();
    }
  }

  @Test
  void aLeaderWhoseMessagesReachNoFollowerIsReplaced() {
    try (AppendLoad load = AppendLoad.start(3, cluster::asyncClient);
        KvClient reader = cluster.client()) {
      load.awaitMore(100);

      // A one-way partition: the leader still receives the others' messages.
      String mute = cluster.leader();
      cluster.silence(mute);
      cluster.leaderOtherThan(mute);
      load.awaitMore(200);

      cluster.heal();
      load.awaitMore(100);
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      cluster.awaitEqualDigests();
    }
  }
}
