package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The leader is n1. Followers n2 and n4 respond, and n3 does not. */
class LeadershipTransferTest {
  private final List<TransferLeadershipRequest> requests = new ArrayList<>();

  /** The failure that Ratis returns for the first request; null for success. */
  private @Nullable TransferLeadershipException failure;

  private final FakeRatis ratis =
      new FakeRatis("n1")
          .members(peer("n1"), peer("n2"), peer("n3"), peer("n4"))
          .answer("getCurrentRole", RaftPeerRole.LEADER)
          .answer(
              "getRoleInfoProto",
              RoleInfoProto.newBuilder()
                  .setLeaderInfo(
                      LeaderInfoProto.newBuilder()
                          .addFollowerInfo(FakeRatis.follower("n2", 100))
                          .addFollowerInfo(FakeRatis.follower("n3", 5000))
                          .addFollowerInfo(FakeRatis.follower("n4", 100)))
                  .build())
          .answer(
              "getCommitInfos",
              List.of(
                  committed("n1", 9), committed("n2", 7), committed("n3", 9), committed("n4", 8)))
          .answer(
              "transferLeadershipAsync", request -> answer((TransferLeadershipRequest) request));
  private final LeadershipTransfer leadershipTransfer = new LeadershipTransfer(ratis.raft());

  private static RaftPeer peer(String id) {
    return RaftPeer.newBuilder().setId(id).build();
  }

  private static CommitInfoProto committed(String id, long index) {
    return CommitInfoProto.newBuilder()
        .setServer(peer(id).getRaftPeerProto())
        .setCommitIndex(index)
        .build();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The fake returns the future.
  private Object answer(TransferLeadershipRequest request) {
    RaftClientReply.Builder reply = RaftClientReply.newBuilder().setRequest(request);
    boolean fails = requests.isEmpty() && failure != null;
    requests.add(request);
    return CompletableFuture.completedFuture(
        fails ? reply.setException(failure).build() : reply.setSuccess().build());
  }

  @Test
  void leadershipIsTransferredToAResponsiveMember() {
    leadershipTransfer.to("n2").join();
    assertThat(requests)
        .extracting(request -> request.getNewLeader().toString())
        .containsExactly("n2");
  }

  @Test
  void theMostUpToDateResponsiveFollowerTakesOverBeforeTheLeaderStops() {
    assertThat(leadershipTransfer.beforeStop()).contains("n4");
  }

  @Test
  void aTransferToAnUnresponsiveMemberIsRejected() {
    assertThatThrownBy(() -> leadershipTransfer.to("n3"))
        .satisfies(e ->
            assertThat(Status.fromThrowable(e).getCode())
                .isEqualTo(Status.Code.FAILED_PRECONDITION))
        .hasMessageContaining("n3 is not responding");
    assertThat(requests).isEmpty();
  }

  @Test
  void aLeaderStepsDownIfATransferCouldNotStart() {
    failure =
        new TransferLeadershipException(
            "n1@group: Failed to transfer leadership to n2 (the current leader is n1):"
                + " COMPLETED_EXCEPTIONALLY: Failed to startLeaderElection");
    assertFailsWith(Status.Code.UNAVAILABLE);
    assertThat(requests).hasSize(2);
    assertThat(requests.get(1).getNewLeader()).isNull();
  }

  @Test
  void aTransferThatTimesOutDuringTheElectionHasAnUnknownOutcome() {
    failure =
        new TransferLeadershipException(
            "n1@group: Failed to transfer leadership to n2 (the current leader is null): TIMED_OUT");
    assertFailsWith(Status.Code.UNAVAILABLE);
  }

  @Test
  void aLeaderStaysLeaderIfRatisRejectsATransfer() {
    failure =
        new TransferLeadershipException(
            "n1@group refused to transfer leadership to peer n2 when raft reconfiguration in"
                + " progress.");
    assertFailsWith(Status.Code.ABORTED);
    assertThat(requests).hasSize(1);
  }

  @Test
  void aLeaderResignsByATransferExceptDuringAMembershipChange() {
    ratis
        .answer("isLeaderReady", true)
        .answer("getLastCommittedIndex", 9L)
        .answer("getLogEntryIndex", 5L);
    leadershipTransfer.resign();
    ratis.answer("getLogEntryIndex", 10L);
    leadershipTransfer.resign();

    assertThat(requests)
        .extracting(request -> request.getNewLeader())
        .containsExactly(peer("n4").getId(), null);
  }

  private void assertFailsWith(Status.Code code) {
    assertThatThrownBy(() -> leadershipTransfer.to("n2").join())
        .isInstanceOf(CompletionException.class)
        .satisfies(e -> assertThat(Status.fromThrowable(e).getCode()).isEqualTo(code));
  }
}
