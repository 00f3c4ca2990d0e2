package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.junit.jupiter.api.Test;

/** The joint configuration at index 9 adds n3 to that at index 5. */
class SnapshotMembersTest {
  private final RaftConfiguration before =
      ServerImplUtils.newRaftConfiguration(peers("n1", "n2"), List.of(), 5, List.of(), List.of());
  private final RaftConfiguration joint =
      ServerImplUtils.newRaftConfiguration(
          peers("n1", "n2", "n3"), List.of(), 9, peers("n1", "n2"), List.of());

  @Test
  void aMemberGetsAJointConfigurationOnlyOnceItIsCommitted() {
    assertThat(indexSentTo("n2", List.of(before, joint))).isEqualTo(5);
    assertThat(indexSentTo("n2", List.of(joint))).isEqualTo(9);
  }

  @Test
  void theNewServerGetsTheConfigurationThatListsIt() {
    assertThat(indexSentTo("n3", List.of(before, joint))).isEqualTo(9);
  }

  private long indexSentTo(String follower, List<RaftConfiguration> inForce) {
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setLastRaftConfigurationLogEntryProto(LogProtoUtils.toLogEntryProto(joint, null, 9))
            .build();
    return SnapshotMembers.withCommitted(request, inForce, RaftPeerId.valueOf(follower))
        .getLastRaftConfigurationLogEntryProto()
        .getIndex();
  }

  private static List<RaftPeer> peers(String... ids) {
    return Stream.of(ids)
        .map(id -> RaftPeer.newBuilder().setId(id).setAddress(id + ":7101").build())
        .toList();
  }
}
