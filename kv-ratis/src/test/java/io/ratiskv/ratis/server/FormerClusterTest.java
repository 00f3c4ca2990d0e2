package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.server.FormerCluster.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;

class FormerClusterTest {
  private static final FormerCluster CLAIM = new FormerCluster("n1", List.of(), new UUID(1, 2));

  @Test
  void aClusterThatIsOnlyAddingThisServerIsNotAFormerCluster() {
    RaftRpcRequestProto to =
        RaftRpcRequestProto.newBuilder()
            .setRequestorId(ByteString.copyFromUtf8("n1"))
            .setReplyId(ByteString.copyFromUtf8("n2"))
            .setRaftGroupId(
                ProtoUtils.toRaftGroupIdProtoBuilder(RaftGroupId.valueOf(CLAIM.group())))
            .build();
    var append = AppendEntriesRequestProto.newBuilder().setServerRequest(to);
    var vote = RequestVoteRequestProto.newBuilder().setServerRequest(to);
    var snapshot = InstallSnapshotRequestProto.newBuilder().setServerRequest(to);

    assertThat(FormerCluster.of(append.build(), "n2")).contains(CLAIM);
    assertThat(FormerCluster.of(vote.build(), "n2")).contains(CLAIM);
    vote.getServerRequestBuilder().setReplyId(ByteString.copyFromUtf8("n2-2"));
    assertThat(FormerCluster.of(vote.build(), "n2")).as("after a manual rejoin").contains(CLAIM);
    assertThat(FormerCluster.of(append.setInitializing(true).build(), "n2")).isEmpty();
    assertThat(FormerCluster.of(snapshot.build(), "n2")).isEmpty();
  }

  @Test
  void bootstrapIsBlockedOnlyByAConfirmedOrRepeatedlyUnverifiableMembershipClaim()
      throws InterruptedException {
    assertThat(listen(Verdict.CONFIRMED, false)).contains(CLAIM);
    assertThat(listen(Verdict.UNKNOWN, true)).contains(CLAIM);
    assertThat(listen(Verdict.UNKNOWN, false)).isEmpty();
    assertThat(listen(Verdict.REFUTED, true)).isEmpty();
  }

  private static Optional<FormerCluster> listen(Verdict verdict, boolean isRepeated)
      throws InterruptedException {
    BlockingQueue<FormerCluster> claims = new LinkedBlockingQueue<>(List.of(CLAIM));
    return FormerCluster.await(
        claims,
        claim -> {
          if (isRepeated) {
            claims.add(claim);
          }
          return verdict;
        },
        Duration.ofMillis(20));
  }
}
