package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.statemachine.core.Parameters;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the expiry of abandoned sessions, and the fencing of abandoned writes. */
@Slow
class SessionExpiryIT {
  private static final Duration TTL = Duration.ofSeconds(1);

  /** Long timeouts avoid elections: an open stream keeps its session alive only on that leader. */
  @RegisterExtension
  final KvCluster cluster =
      KvCluster.of(3).withElectionTimeouts(Duration.ofSeconds(2), Duration.ofSeconds(3));

  @Test
  void theSessionOfADeadClientExpiresAndItsLateBatchesAreRejected() {
    setTtl();
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append("k", "a"));

      // The client disconnects and stays silent.
      session.disconnect();
      awaitSessions(0);

      // The client returns. Both a new batch and the old one are rejected as expired.
      assertThat(session.refused(2, 1, Messages.append("k", "b")).getCode())
          .isEqualTo(Code.SESSION_EXPIRED);
      assertThat(session.refused(1, 1, Messages.append("k", "a")).getCode())
          .isEqualTo(Code.SESSION_EXPIRED);
      assertThat(session.read("k")).isEqualTo("a");
    }
    cluster.awaitEqualDigests();
  }

  @Test
  void aSessionWithAnOpenStreamDoesNotExpire() {
    setTtl();
    try (RawSession idle = new RawSession(cluster)) {
      idle.applied(1, 1, Messages.append("k", "a"));

      // Two other sessions expire one after the other, so the TTL has passed twice.
      for (int i = 0; i < 2; i++) {
        try (RawSession dies = new RawSession(cluster)) {
          dies.applied(1, 1, Messages.append("other", "x"));
        }
        awaitSessions(1);
      }

      idle.applied(2, 1, Messages.append("k", "b"));
      assertThat(idle.read("k")).isEqualTo("ab");
    }
  }

  @Test
  void theSessionTimeoutIsTheSameOnEachServerAndSurvivesARestart() throws Exception {
    setTtl();
    cluster.restartAll();

    cluster.leader();
    for (String id : cluster.ids()) {
      Eventually.until(
          id + " has it",
          () -> cluster.state(id).parameters().equals(new Parameters(TTL.toMillis())));
    }
  }

  @Test
  void aFencedBatchIsNotAppliedByTheNextLeaderEither() {
    try (RawSession session = new RawSession(cluster)) {
      session.applied(1, 1, Messages.append("k", "a"));
      try (RawClient stream = cluster.raw(cluster.leader())) {
        assertThat(fence(stream, session.id(), 2).hasFenced()).isTrue();
        assertThat(fence(stream, session.id(), 1).hasApplied()).isTrue();
      }

      cluster.elect(cluster.followers().get(0));

      // The batch arrives late, at another leader.
      assertThat(session.refused(2, 1, Messages.append("k", "b")).getCode()).isEqualTo(Code.FENCED);
      session.applied(3, 1, Messages.append("k", "c"));
      assertThat(session.read("k")).isEqualTo("ac");
    }
    cluster.awaitEqualDigests();
  }

  private static ServerMessage fence(RawClient stream, long session, long sequence) {
    stream.send(
        ClientMessage.newBuilder()
            .setFence(Fence.newBuilder().setSession(session).setSequence(sequence))
            .build());
    return stream.await(
        "answer to the fence of " + sequence,
        m ->
            (m.hasFenced() && m.getFenced().getSequence() == sequence)
                || (m.hasApplied() && m.getApplied().getSequence() == sequence)
                || m.hasRefusal());
  }

  private void setTtl() {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      String leader = cluster.leader();
      assertThat(admin.changeSessionTtl(cluster.endpoint(leader), TTL)).isEqualTo(TTL);
      String follower =
          cluster.ids().stream().filter(id -> !id.equals(leader)).findAny().orElseThrow();
      Eventually.until(
          "the follower knows the leader",
          () -> admin.status(cluster.endpoint(follower)).raft().leader().equals(leader));
      assertThat(admin.changeSessionTtl(cluster.endpoint(follower), TTL))
          .as("relayed by a follower")
          .isEqualTo(TTL);
    }
  }

  private void awaitSessions(int count) {
    for (String id : cluster.ids()) {
      Eventually.until(count + " sessions on " + id, () -> cluster.state(id).sessions() == count);
    }
  }
}
