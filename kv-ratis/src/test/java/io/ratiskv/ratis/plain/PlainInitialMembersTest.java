package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;

/** Shows that Ratis returns to the members that a server was started with. */
class PlainInitialMembersTest extends PlainRatis {
  @Test
  void aServerThatLosesItsConfigurationCountsARemovedMemberAgain() throws Exception {
    start("n1");
    LogEntryProto.Builder withoutN3 = jointConfiguration(2, 20).toBuilder();
    withoutN3.getConfigurationEntryBuilder().clearOldPeers();
    assertThat(install(snapshot().setLastRaftConfigurationLogEntryProto(withoutN3)))
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    eventually(() -> stateMachine().getLatestSnapshot() != null);
    assertThat(member("n1").getRaftConf().getAllPeers())
        .containsExactlyInAnyOrder(peer("n1"), peer("n2"));

    append(entries(2, 6, 1));

    assertThat(member("n1").getRaftConf().getCurrentPeers())
        .containsExactlyInAnyOrder(peer("n1"), peer("n2"), peer("n3"));
  }
}
