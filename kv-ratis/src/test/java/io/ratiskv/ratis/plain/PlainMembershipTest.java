package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;

/** Shows that Ratis counts quorums among the wrong servers. */
class PlainMembershipTest extends PlainRatis {
  @Test
  void aNewLeaderDropsTheOldMembersBeforeTheJointConfigurationIsCommitted() throws Exception {
    start("n1", "n2");
    append(entries(1, 0, 1).addEntries(jointConfiguration(1, 1)));
    CodeInjectionForTesting.put(
        RECEIVE_ENTRIES,
        (to, from, args) -> {
          throw new IllegalStateException("the entries are lost");
        });

    startElection("n1");

    eventually(() -> log().getNextIndex() > 2 && !usesJointConfiguration());
    assertThat(log().get(2).getConfigurationEntry().getOldPeersList()).isEmpty();
    assertThat(log().getLastCommittedIndex()).isEqualTo(-1);
  }

  @Test
  void aResentEntryMakesAFollowerForgetALaterConfigurationInItsLog() throws Exception {
    start("n1");
    append(entries(1, 0, 2).addEntries(jointConfiguration(1, 2)));
    assertThat(usesJointConfiguration()).isTrue();

    append(entries(1, 1, 1));

    assertThat(log().get(2)).isEqualTo(jointConfiguration(1, 2));
    assertThat(usesJointConfiguration()).isFalse();
  }

  @Test
  void aFollowerForgetsAConfigurationWhoseRequestTruncatesItsLog() throws Exception {
    start("n1");
    append(entries(1, 0, 3));

    append(entries(2, 0, 1).addEntries(jointConfiguration(2, 1)));

    assertThat(log().get(1)).isEqualTo(jointConfiguration(2, 1));
    assertThat(usesJointConfiguration()).isFalse();
  }

  @Test
  void aFollowerAdoptsTheConfigurationInARejectedSnapshotOfAFormerLeader() throws Exception {
    start("n1");
    append(entries(3, 0, 9));

    assertThat(install(snapshot().setLastRaftConfigurationLogEntryProto(jointConfiguration(2, 1))))
        .isEqualTo(InstallSnapshotResult.NOT_LEADER);

    assertThat(usesJointConfiguration()).isTrue();
  }

  /** A leader sends its current configuration, which can be later than the snapshot. */
  @Test
  void theFirstEntryAfterASnapshotRemovesTheConfigurationThatCameWithIt() throws Exception {
    start("n1");
    assertThat(install(snapshot().setLastRaftConfigurationLogEntryProto(jointConfiguration(2, 20))))
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    eventually(() -> stateMachine().getLatestSnapshot() != null);
    assertThat(usesJointConfiguration()).isTrue();

    append(entries(2, 6, 1));

    assertThat(usesJointConfiguration()).isFalse();
  }

  /** Of the members n1, n2 and "gone", only n1 has the acknowledged write. */
  @Test
  void aLeaderCountsAnotherServerAtAMembersAddressAsThatMember() throws Exception {
    listen();
    RaftPeer gone = RaftPeer.newBuilder(peer("n3")).setId("gone").build();
    List<RaftPeer> members = List.of(peer("n1"), peer("n2"), gone);
    join("n1", members);
    join("n2", members);
    join("n3", List.of());
    append(entries(1, 0, 1));
    elect("n1");
    server("n2").close();

    write("n1", "acknowledged");

    assertThat(member("n1").getRaftConf().getAllPeers()).doesNotContain(peer("n3"));
  }

  private boolean usesJointConfiguration() throws IOException {
    return !member("n1").getRaftConf().getPreviousPeers().isEmpty();
  }
}
