package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the peer port of the follower n1. The test acts as the leader n2. */
class PeerPortTest {
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  @TempDir Path directory;

  private final CountDownLatch disk = new CountDownLatch(1);
  private final BlockingQueue<Object> replies = new LinkedBlockingQueue<>();
  private RaftServers servers;
  private ManagedChannel channel;

  private void start(boolean checked) throws IOException {
    start(checked, 1);
  }

  private void start(boolean checked, int count) throws IOException {
    servers =
        RaftServers.start(
            directory,
            count,
            checked,
            properties -> {
              RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                  properties, RaftServers.millis(600_000));
              RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                  properties, RaftServers.millis(700_000));
              RaftServerConfigKeys.Rpc.setTimeoutMin(properties, RaftServers.millis(600_000));
              RaftServerConfigKeys.Rpc.setTimeoutMax(properties, RaftServers.millis(700_000));
            });
    int port = servers.running().get(0).getServerRpc().getInetSocketAddress().getPort();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  @AfterEach
  void stop() throws IOException {
    disk.countDown();
    CodeInjectionForTesting.put(LOG_WORKER, (server, from, args) -> false);
    channel.shutdownNow();
    servers.close();
  }

  private void stallDisk() {
    CodeInjectionForTesting.put(
        LOG_WORKER,
        (server, from, args) -> {
          try {
            disk.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          return true;
        });
  }

  private RaftRpcRequestProto to(String server) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8("n2"))
        .setReplyId(ByteString.copyFromUtf8(server))
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(servers.groupId()))
        .setCallId(1)
        .build();
  }

  private <A> StreamObserver<A> observer(Function<A, Object> result) {
    return new StreamObserver<>() {
      @Override
      public void onNext(A reply) {
        replies.add(result.apply(reply));
      }

      @Override
      public void onError(Throwable failure) {
        replies.add(Status.fromThrowable(failure).getCode());
      }

      @Override
      public void onCompleted() {}
    };
  }

  /** Sends the first entry of the log on a new stream. */
  private void append() {
    append(1);
  }

  private void append(long term) {
    append(term, 1);
  }

  /** Sends the first {@code count} entries of the log. */
  private void append(long term, int count) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).setLeaderCommit(-1);
    for (int index = 0; index < count; index++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setClientId(ClientId.randomId().toByteString())));
    }
    send(request);
  }

  private void send(AppendEntriesRequestProto.Builder request) {
    RaftServerProtocolServiceGrpc.newStub(channel)
        .appendEntries(observer(AppendEntriesReplyProto::getResult))
        .onNext(request.setServerRequest(to("n1")).build());
  }

  /** Replaces five entries on n1's disk with one of term 2. The truncation waits for the disk. */
  private RaftServer.Division replaceEntriesWhileTheDiskHangs() throws Exception {
    RaftServer.Division n1 = servers.division(servers.running().get(0));
    append(1, 5);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    RaftServers.stallTruncations(n1, disk);
    append(2);
    await().until(() -> TermIndex.valueOf(2, 0).equals(n1.getRaftLog().getLastEntryTermIndex()));
    return n1;
  }

  /** Sends the first entry, and resends it while the first copy is waiting for the disk. */
  private void appendAndResend() throws IOException {
    RaftLog log = servers.division(servers.running().get(0)).getRaftLog();
    append();
    await().until(() -> log.getNextIndex() == 1);
    append();
  }

  /** Installs a snapshot while the first entry waits for the disk. */
  private void installDuringAppend() throws IOException {
    RaftLog log = servers.division(servers.running().get(0)).getRaftLog();
    append();
    await().until(() -> log.getNextIndex() == 1);
    var unused = install(true);
  }

  private StreamObserver<InstallSnapshotRequestProto> install(boolean isLastChunk) {
    var stream =
        RaftServerProtocolServiceGrpc.newStub(channel)
            .installSnapshot(observer(InstallSnapshotReplyProto::getResult));
    stream.onNext(
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(to("n1"))
            .setLeaderTerm(2)
            .setSnapshotChunk(
                InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                    .setRequestId("some")
                    .setTermIndex(RaftServers.snapshot())
                    .setDone(isLastChunk))
            .build());
    return stream;
  }

  private Object reply() throws InterruptedException {
    return replies.poll(10, TimeUnit.SECONDS);
  }

  @Test
  void aFollowerAcknowledgesAResentEntryOnlyOnceItIsOnDisk() throws Exception {
    stallDisk();
    start(true);
    appendAndResend();
    assertThat(reply()).isEqualTo(Status.Code.ABORTED);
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
    assertThat(reply()).isEqualTo(Status.Code.ABORTED);
    disk.countDown();
    assertThat(reply()).as("to the first copy").isEqualTo(AppendResult.SUCCESS);
    append(2);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void aLeaderCommitsNothingWithOneFollowerBeforeItHasTruncatedItsOwnLog() throws Exception {
    start(true, 2);
    RaftServer.Division n1 = replaceEntriesWhileTheDiskHangs();
    var unused =
        n1.getRaftServer()
            .startLeaderElection(
                StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(to("n1"))
                    .setLeaderLastEntry(TermIndex.valueOf(2, 0).toProto())
                    .build());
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

  @Test
  void aSnapshotThatDiscardsAPendingTruncationNoLongerLimitsTheFlushIndex() throws Exception {
    start(true);
    RaftLog log = replaceEntriesWhileTheDiskHangs().getRaftLog();
    assertThat(log.getFlushIndex()).isEqualTo(-1);

    var unused = install(true);

    await().until(log::getFlushIndex, index -> index == RaftServers.snapshot().getIndex());
  }

  /** If this fails, Ratis now lowers the flush index in time: remove PendingTruncations. */
  @Test
  void ratisItselfCountsReplacedEntriesAsFlushed() throws Exception {
    start(false);
    assertThat(replaceEntriesWhileTheDiskHangs().getRaftLog().getFlushIndex()).isEqualTo(4);
  }

  private boolean votesFor(String candidate, long term, long lastIndex) {
    return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(
                    to("n1").toBuilder().setRequestorId(ByteString.copyFromUtf8(candidate)))
                .setCandidateTerm(term)
                .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(1).setIndex(lastIndex))
                .build())
        .getServerReply()
        .getSuccess();
  }

  @Test
  void aServerVotesForAnUnknownCandidateWithALongerLogButOnlyOnceInATerm() throws Exception {
    start(true);
    append();
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);

    assertThat(votesFor("n4", 2, 0)).as("its log is not longer").isFalse();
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

  /** When this test fails, {@link UnknownCandidates} can be removed. */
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

  /** If this fails, Ratis now waits for the disk itself: remove the check in PeerInterceptor. */
  @Test
  void ratisItselfAcknowledgesAResentEntryBeforeItIsOnDisk() throws Exception {
    stallDisk();
    start(false);
    appendAndResend();
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  /** Otherwise the follower would never acknowledge anything on that stream again. */
  @Test
  void installingASnapshotClosesTheStreamOfAnUnflushedEntry() throws Exception {
    stallDisk();
    start(true);
    installDuringAppend();
    assertThat(List.of(reply(), reply()))
        .containsExactlyInAnyOrder(Status.Code.ABORTED, InstallSnapshotResult.SUCCESS);
  }

  /**
   * If this fails, Ratis now replies to the entry, and PeerInterceptor need not close the stream.
   */
  @Test
  void ratisItselfNeverRepliesToAnUnflushedEntryAfterInstallingASnapshot() throws Exception {
    stallDisk();
    start(false);
    installDuringAppend();
    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
    disk.countDown();
    await().during(Duration.ofMillis(300)).until(replies::isEmpty);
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
    assertThatThrownBy(
            () ->
                AdminProtocolServiceGrpc.newBlockingStub(channel)
                    .groupList(GroupListRequestProto.getDefaultInstance()))
        .hasMessageContaining("only serves Raft");
    RaftClientProtocolServiceGrpc.newStub(channel)
        .unordered(observer(reply -> reply))
        .onNext(RaftClientRequestProto.getDefaultInstance());
    assertThat(reply()).isEqualTo(Status.Code.PERMISSION_DENIED);
  }
}
