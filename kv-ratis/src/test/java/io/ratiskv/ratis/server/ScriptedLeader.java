package io.ratiskv.ratis.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** A fixture with the real follower n1, whose timers never fire. The test acts as the leader n2. */
public abstract class ScriptedLeader {
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  static final String SEND_REQUEST = GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST;

  private final Map<Long, CountDownLatch> heldTerms = new ConcurrentHashMap<>();

  @TempDir Path directory;

  public final CountDownLatch disk = new CountDownLatch(1);
  final BlockingQueue<Object> replies = new LinkedBlockingQueue<>();
  public RaftServers servers;
  public ManagedChannel channel;

  public void start(boolean checked) throws IOException {
    start(checked, 1);
  }

  /** Starts n1 without a configuration. */
  void startAsJoiner(boolean checked) throws IOException {
    start(checked, RaftServers.JOINER);
  }

  /** Starts n1 with our workarounds and this state machine. */
  public void start(StateMachine machine) throws IOException {
    start(1, () -> machine);
  }

  void start(int count, Supplier<StateMachine> machines) throws IOException {
    servers = RaftServers.start(directory, count, true, ScriptedLeader::neverTimeOut, machines);
    connect();
  }

  public void start(boolean checked, int count) throws IOException {
    servers = RaftServers.start(directory, count, checked, ScriptedLeader::neverTimeOut);
    connect();
  }

  private static void neverTimeOut(RaftProperties properties) {
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, RaftServers.millis(600_000));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, RaftServers.millis(700_000));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, RaftServers.millis(600_000));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, RaftServers.millis(700_000));
  }

  private void connect() {
    int port = servers.running().get(0).getServerRpc().getInetSocketAddress().getPort();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  @AfterEach
  void stop() throws IOException {
    disk.countDown();
    CodeInjectionForTesting.put(LOG_WORKER, (server, from, args) -> false);
    heldTerms.values().forEach(CountDownLatch::countDown);
    CodeInjectionForTesting.remove(SEND_REQUEST);
    channel.shutdownNow();
    servers.close();
  }

  public void stallDisk() {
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

  public RaftRpcRequestProto to(String server) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8("n2"))
        .setReplyId(ByteString.copyFromUtf8(server))
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(servers.groupId()))
        .setCallId(1)
        .build();
  }

  public <A> StreamObserver<A> observer(Function<A, Object> result) {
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
  public void append() {
    append(1);
  }

  public void append(long term) {
    append(term, 1);
  }

  /** Sends the first {@code count} entries of the log. */
  void append(long term, int count) {
    send(entries(term, 0, count));
  }

  /** Returns a request with entries of one term, which follow an entry of that term, if any. */
  public static AppendEntriesRequestProto.Builder entries(long term, int first, int count) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).setLeaderCommit(-1);
    if (first > 0) {
      request.setPreviousLog(TermIndex.valueOf(term, first - 1).toProto());
    }
    for (int index = first; index < first + count; index++) {
      request.addEntries(
          LogEntryProto.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder()
                      .setClientId(ClientId.randomId().toByteString())));
    }
    return request;
  }

  /** Returns the configuration entry of a change in which n4 replaces n3. */
  public LogEntryProto replacement(long term, long index) throws IOException {
    RaftConfigurationProto.Builder joint = RaftConfigurationProto.newBuilder();
    for (RaftPeer peer : n1().getGroup().getPeers()) {
      boolean isReplaced = peer.getId().toString().equals("n3");
      RaftPeer next = isReplaced ? RaftPeer.newBuilder(peer).setId("n4").build() : peer;
      joint.addOldPeers(peer.getRaftPeerProto()).addPeers(next.getRaftPeerProto());
    }
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(joint)
        .build();
  }

  public RaftServer.Division n1() throws IOException {
    return servers.division(servers.running().get(0));
  }

  /** Makes n1 a candidate, as a leadership transfer does. */
  public void startElection() throws IOException {
    TermIndex last = requireNonNull(n1().getRaftLog().getLastEntryTermIndex());
    TermIndex leaders = TermIndex.valueOf(n1().getInfo().getCurrentTerm(), last.getIndex());
    assertThat(last).as("Ratis takes the leader's term from its last entry").isEqualTo(leaders);
    var _ =
        n1().getRaftServer()
            .startLeaderElection(
                StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(to("n1"))
                    .setLeaderLastEntry(last.toProto())
                    .build());
  }

  /** Holds back the vote requests of a term, until the test ends or releases the latch. */
  CountDownLatch holdVoteRequests(long term) {
    CountDownLatch released = new CountDownLatch(1);
    heldTerms.put(term, released);
    CodeInjectionForTesting.put(
        SEND_REQUEST,
        (server, to, args) -> {
          if (args[0] instanceof RequestVoteRequestProto vote) {
            Uninterruptibles.awaitUninterruptibly(
                heldTerms.getOrDefault(vote.getCandidateTerm(), new CountDownLatch(0)));
          }
          return true;
        });
    return released;
  }

  public void send(AppendEntriesRequestProto.Builder request) {
    RaftServerProtocolServiceGrpc.newStub(channel)
        .appendEntries(observer(AppendEntriesReplyProto::getResult))
        .onNext(request.setServerRequest(to("n1")).build());
  }

  /** Replaces five entries on n1's disk with one of term 2. The truncation waits for the disk. */
  public RaftServer.Division replaceEntriesWhileTheDiskHangs() throws Exception {
    RaftServer.Division n1 = servers.division(servers.running().get(0));
    append(1, 5);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    RaftServers.stallTruncations(n1, disk);
    append(2);
    await().until(() -> TermIndex.valueOf(2, 0).equals(n1.getRaftLog().getLastEntryTermIndex()));
    return n1;
  }

  /** Sends the first entry, and resends it while the first copy is waiting for the disk. */
  public void appendAndResend() throws IOException {
    RaftLog log = servers.division(servers.running().get(0)).getRaftLog();
    append();
    await().until(() -> log.getNextIndex() == 1);
    append();
  }

  /** Installs a snapshot while the first entry waits for the disk. */
  void installDuringAppend() throws IOException {
    RaftLog log = servers.division(servers.running().get(0)).getRaftLog();
    append();
    await().until(() -> log.getNextIndex() == 1);
    var _ = install(true);
  }

  public StreamObserver<InstallSnapshotRequestProto> install(boolean isLastChunk) {
    return send(chunk(isLastChunk));
  }

  public InstallSnapshotRequestProto.Builder chunk(boolean isLast) {
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(to("n1"))
        .setLeaderTerm(2)
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                .setRequestId("some")
                .setTermIndex(RaftServers.snapshot())
                .setDone(isLast));
  }

  public StreamObserver<InstallSnapshotRequestProto> send(
      InstallSnapshotRequestProto.Builder chunk) {
    var stream =
        RaftServerProtocolServiceGrpc.newStub(channel)
            .installSnapshot(observer(InstallSnapshotReplyProto::getResult));
    stream.onNext(chunk.build());
    return stream;
  }

  public Object reply() throws InterruptedException {
    return replies.poll(10, TimeUnit.SECONDS);
  }

  public boolean votesFor(String candidate, long term, long lastIndex) {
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
}
