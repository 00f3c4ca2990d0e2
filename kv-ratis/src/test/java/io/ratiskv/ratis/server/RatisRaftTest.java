package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Code;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** The server n1 is the leader in term 7, and its commit index is 42. */
class RatisRaftTest {
  private static final long TERM = 7;
  private static final long COMMITTED = 42;

  private final FakeRatis ratis =
      new FakeRatis("n1")
          .answer("getCurrentTerm", TERM)
          .answer("isLeaderReady", true)
          .answer("getLastCommittedIndex", COMMITTED)
          .answer("getTermIndex", TermIndex.valueOf(TERM, COMMITTED))
          .members(peers("n1", "n2", "n3"));

  private static RaftPeer[] peers(String... ids) {
    return Arrays.stream(ids)
        .map(id -> RaftPeer.newBuilder().setId(id).setClientAddress(id + ":7001").build())
        .toArray(RaftPeer[]::new);
  }

  @Test
  void aReadyLeaderReportsItsTermCommitIndexAndVoters() {
    assertThat(ratis.raft().lead())
        .isEqualTo(
            new RatisRaft.Lead(
                TERM,
                COMMITTED,
                List.of(
                    new RatisRaft.Voter("n2", "n2:7001"), new RatisRaft.Voter("n3", "n3:7001"))));
  }

  @Test
  void aLeaderThatIsNotReadyReportsNoLeaderState() {
    assertThat(ratis.answer("isLeaderReady", false).raft().lead()).isNull();
  }

  /** Ratis may report a leader as ready because of an earlier term. */
  @Test
  void aLeaderThatHasCommittedNoEntryOfItsTermReportsNoLeaderState() {
    ratis.answer("getTermIndex", TermIndex.valueOf(TERM - 1, COMMITTED));
    assertThat(ratis.raft().lead()).isNull();
  }

  @Test
  void aLeaderWhoseLastCommittedEntryWasCompactedReportsNoLeaderState() {
    assertThat(ratis.answer("getTermIndex", null).raft().lead()).isNull();
  }

  @Test
  void aLeaderReportsNoLeaderStateDuringAMembershipChange() {
    ratis.answer("getPreviousPeers", List.of(peers("n1", "n2")));
    assertThat(ratis.raft().lead()).isNull();
  }

  /** Otherwise a load balancer would send nothing to the followers during the membership change. */
  @Test
  void theOtherServersRemainVotersWhileAMemberIsReplaced() {
    List<RaftPeer> before = List.of(peers("n1", "n2", "lost"));
    assertThat(votes("n2", before)).isTrue();
    assertThat(votes("new", before)).isFalse();
    assertThat(votes("lost", before)).isFalse();

    assertThat(votes("new", List.of())).isTrue();
    assertThat(votes("lost", List.of())).isFalse();
  }

  @Test
  void anEntryAboveTheLimitOfPendingEntriesIsRefusedAsOverload() {
    Throwable failure = new CompletionException(new ResourceUnavailableException("no permit"));

    assertThat(RatisRaft.refusal(null, failure, ratis.answer("isLeader", true).raft()))
        .hasValueSatisfying(refusal -> assertThat(refusal.getCode()).isEqualTo(Code.OVERLOADED));
  }

  @Test
  void onlyAMemberThatRespondsAndHasTheCommittedEntriesCountsTowardsAQuorum() {
    assertThat(hasQuorumWith("n2", 0, COMMITTED)).isTrue();
    assertThat(hasQuorumWith("n2", 5000, COMMITTED)).as("silent").isFalse();
    assertThat(hasQuorumWith("n2", 0, COMMITTED - 1)).as("behind").isFalse();
    assertThat(hasQuorumWith("n4", 0, COMMITTED)).as("joining").isFalse();
    ratis.answer("getPreviousPeers", List.of(peers("n1", "n3")));
    assertThat(hasQuorumWith("n2", 0, COMMITTED)).as("only in the new half").isFalse();
  }

  private boolean hasQuorumWith(String follower, long silentMillis, long matchIndex) {
    RoleInfoProto.Builder role = RoleInfoProto.newBuilder();
    role.getLeaderInfoBuilder().addFollowerInfo(FakeRatis.follower(follower, silentMillis));
    return ratis
        .answer("isLeader", true)
        .answer("getRoleInfoProto", role.build())
        .answer("getFollowerMatchIndices", new long[] {matchIndex})
        .raft()
        .hasQuorum();
  }

  private static boolean votes(String id, List<RaftPeer> previous) {
    return new FakeRatis(id)
        .members(peers("n1", "n2", "new"))
        .answer("getPreviousPeers", previous)
        .raft()
        .votes();
  }
}
