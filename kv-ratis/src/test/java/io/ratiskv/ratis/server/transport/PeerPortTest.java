package io.ratiskv.ratis.server.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.ratis.server.ScriptedLeader;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Tests the peer port of a follower. */
class PeerPortTest extends ScriptedLeader {
  @Test
  void aFollowerAcknowledgesAResentEntryOnlyOnceItIsOnDisk() throws Exception {
    stallDisk();
    start(true);
    appendAndResend();
    assertThat(reply()).isEqualTo(Status.Code.INTERNAL);
    disk.countDown();
    assertThat(reply()).as("to the first one").isEqualTo(AppendResult.SUCCESS);
    append();
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  /** Ratis's flush index already covers this index, but only because of the old, replaced entry. */
  @Test
  void aFollowerDoesNotAcknowledgeAReplacedEntryBeforeItHasTruncatedItsLog() throws Exception {
    start(true);
    RaftServer.Division follower = servers.division(servers.running().get(0));
    append(1);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    RaftLog log = follower.getRaftLog();
    RaftServers.stallTruncations(follower, disk);
    append(2);
    await().until(() -> TermIndex.valueOf(2, 0).equals(log.getLastEntryTermIndex()));

    append(2);
    assertThat(reply()).isEqualTo(Status.Code.INTERNAL);
    disk.countDown();
    assertThat(reply()).as("to the first copy").isEqualTo(AppendResult.SUCCESS);
    append(2);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void aLeaderCommitsNothingWithOneFollowerBeforeItHasTruncatedItsOwnLog() throws Exception {
    start(true, 2);
    RaftServer.Division n1 = replaceEntriesWhileTheDiskHangs();
    startElection();
    await()
        .until(
            n1.getInfo()::getFollowerMatchIndices,
            matched -> matched != null && LongStream.of(matched).anyMatch(index -> index >= 1));

    RaftLog log = n1.getRaftLog();
    await().during(Duration.ofMillis(200)).until(log::getLastCommittedIndex, index -> index < 0);
    disk.countDown();
    await().until(log::getLastCommittedIndex, index -> index >= 1);
  }

  /**
   * Otherwise the follower would apply the entry, and could take a snapshot that contradicts its
   * log on disk.
   */
  @Test
  void aFollowerDoesNotCommitAReplacedEntryBeforeItHasTruncatedItsLog() throws Exception {
    start(true);
    RaftLog log = replaceEntriesWhileTheDiskHangs().getRaftLog();

    sendHeartbeatThatCommitsTheFirstEntry();
    assertThat(log.getLastCommittedIndex()).isEqualTo(-1);

    disk.countDown();
    assertThat(reply()).as("to the entry").isEqualTo(AppendResult.SUCCESS);
    sendHeartbeatThatCommitsTheFirstEntry();
    assertThat(log.getLastCommittedIndex()).isZero();
  }

  private void sendHeartbeatThatCommitsTheFirstEntry() throws InterruptedException {
    send(
        AppendEntriesRequestProto.newBuilder()
            .setLeaderTerm(2)
            .setLeaderCommit(0)
            .setPreviousLog(TermIndex.valueOf(2, 0).toProto()));
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  /** If this fails, Ratis now lowers the flush index in time: remove PendingTruncations. */
  @Test
  void ratisItselfCountsReplacedEntriesAsFlushed() throws Exception {
    start(false);
    assertThat(replaceEntriesWhileTheDiskHangs().getRaftLog().getFlushIndex()).isEqualTo(4);
  }

  @Test
  void aServerVotesForAnUnknownCandidateWithALongerLogButOnlyOnceInATerm() throws Exception {
    start(true);
    append();
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);

    send(entries(1, 1, 1));
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    assertThat(votesFor("n4", 2, 0)).as("its log is shorter").isFalse();
    assertThat(votesFor("n4", 2, 5)).isTrue();
    assertThat(votesFor("n5", 2, 5)).as("another unknown candidate").isFalse();
    assertThat(votesFor("n2", 2, 5)).as("a known candidate").isFalse();
    assertThat(votesFor("n2", 3, 5)).isTrue();
    assertThat(votesFor("n4", 3, 5)).as("after a known candidate").isFalse();
    assertThat(
            servers
                .division(servers.running().get(0))
                .getRaftStorage()
                .getStorageDir()
                .getCurrentDir())
        .as("the vote was made durable")
        .isDirectoryContaining("glob:**/vote-3-*");
  }

  /** When this test fails, {@code Votes} can leave such candidates to Ratis. */
  @Test
  void ratisItselfRejectsAnUnknownCandidate() throws Exception {
    start(false);
    assertThat(votesFor("n4", 2, 5)).isFalse();
  }

  @Test
  void anIncompleteSnapshotIsDeletedWhenItsStreamBreaks() throws Exception {
    start(true);
    File temporary =
        servers.division(servers.running().get(0)).getRaftStorage().getStorageDir().getTmpDir();
    var stream = install(false);
    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(temporary).isNotEmptyDirectory();

    stream.onError(new IOException("the leader has failed"));

    await().untilAsserted(() -> assertThat(temporary).isEmptyDirectory());
  }

  /** If this fails, Ratis now waits for the disk itself: remove the check in OrderedRequests. */
  @Test
  void ratisItselfAcknowledgesAResentEntryBeforeItIsOnDisk() throws Exception {
    stallDisk();
    start(false);
    appendAndResend();
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void aServerRejectsRequestsForThePreviousOwnerOfItsAddress() throws Exception {
    start(true);
    RequestVoteRequestProto vote =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(to("n0"))
            .setCandidateTerm(1)
            .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(1).setIndex(1))
            .build();
    RaftServerProtocolServiceGrpc.RaftServerProtocolServiceBlockingStub n1 =
        RaftServerProtocolServiceGrpc.newBlockingStub(channel);
    assertThatThrownBy(() -> n1.requestVote(vote)).hasMessageContaining("this is n1, not n0");
    assertThat(
            n1.requestVote(vote.toBuilder().setServerRequest(to("n1")).build())
                .getServerReply()
                .getSuccess())
        .isTrue();
  }

  @Test
  void thePeerPortRejectsRatisClientAndAdminCalls() throws Exception {
    start(true);
    assertThatThrownBy(() ->
            AdminProtocolServiceGrpc.newBlockingStub(channel)
                .groupList(GroupListRequestProto.getDefaultInstance()))
        .hasMessageContaining("only serves Raft");
    RaftClientProtocolServiceGrpc.newStub(channel)
        .unordered(observer(reply -> reply))
        .onNext(RaftClientRequestProto.getDefaultInstance());
    assertThat(reply()).isEqualTo(Status.Code.PERMISSION_DENIED);
  }
}
