package io.ratiskv.ratis.plain;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.DataQueue;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * A fixture with the Ratis servers n1, n2 and n3, which start no election on their own. Unless n2
 * is a running member, the test sends its requests as the leader.
 *
 * <p>This package uses only Ratis, JUnit, AssertJ and Awaitility, so that it can be attached to a
 * bug report. Apart from the timeouts, the settings are Ratis's defaults unless a test changes
 * them. Each test asserts the <em>faulty</em> behaviour, and fails once Ratis is fixed.
 */
@Tag("slow")
abstract class PlainRatis {
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  static final String SEND_REQUEST = GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST;
  static final String RECEIVE_ENTRIES = "RaftServerImpl.appendEntries";
  static final String RECEIVE_VOTE_REQUEST = "RaftServerImpl.requestVote";
  private static final String START_LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  static final TimeDuration NEVER = TimeDuration.valueOf(10, TimeUnit.DAYS);

  /** Closing a member takes a second, for which the next test does not wait. */
  private static final List<Thread> CLOSING = new ArrayList<>();

  @TempDir static Path directory;

  private final RaftGroupId group = RaftGroupId.randomId();
  private final Map<String, RaftServer> servers = new LinkedHashMap<>();

  /** Everything that a test holds back waits for this future. */
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();

  /** Changes the settings, if assigned before the servers start. */
  Consumer<RaftProperties> settings = properties -> {};

  /** Starts the servers, and makes these of them running members of the group n1, n2, n3. */
  void start(String... members) throws IOException {
    listen();
    for (String id : members) {
      join(id, List.of(peer("n1"), peer("n2"), peer("n3")));
    }
  }

  /** Starts the servers on free loopback ports, without a group. */
  void listen() throws IOException {
    for (String id : List.of("n1", "n2", "n3")) {
      RaftProperties properties = new RaftProperties();
      GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
      RaftServerConfigKeys.setStorageDir(
          properties, List.of(directory.resolve(group.getUuid() + id).toFile()));
      // A short minimum gives frequent heartbeats, which wake an appender that has lost a signal.
      // The maximum makes the random election timeout last for days.
      RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.ONE_SECOND);
      RaftServerConfigKeys.Rpc.setTimeoutMax(properties, NEVER.multiply(2));
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, NEVER);
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, NEVER.multiply(2));
      RaftServerConfigKeys.Rpc.setRequestTimeout(properties, TimeDuration.ONE_MINUTE);
      settings.accept(properties);
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(RaftPeerId.valueOf(id))
              .setProperties(properties)
              .setStateMachine(new LastValue())
              .build();
      servers.put(id, server);
      server.start();
    }
  }

  /** Adds the group to a server, with this initial configuration. */
  void join(String id, List<RaftPeer> peers) throws IOException {
    GroupManagementRequest add =
        GroupManagementRequest.newAdd(
            ClientId.randomId(), RaftPeerId.valueOf(id), 0, RaftGroup.valueOf(group, peers), true);
    assertThat(server(id).groupManagement(add).isSuccess()).isTrue();
  }

  @AfterEach
  void stop() {
    List.of(SEND_REQUEST, RECEIVE_ENTRIES, RECEIVE_VOTE_REQUEST, START_LOG_WORKER)
        .forEach(CodeInjectionForTesting::remove);
    testEnded.complete(null);
    for (RaftServer server : servers.values()) {
      Thread closing = new Thread(() -> IOUtils.cleanup(RaftServer.LOG, server));
      closing.start();
      CLOSING.add(closing);
    }
  }

  @AfterAll
  static void awaitClosedServers() throws InterruptedException {
    for (Thread closing : CLOSING) {
      closing.join();
    }
    CLOSING.clear();
  }

  RaftServer server(String id) {
    return requireNonNull(servers.get(id));
  }

  RaftPeer peer(String id) {
    int port = server(id).getServerRpc().getInetSocketAddress().getPort();
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + port).build();
  }

  RaftServer.Division member(String id) throws IOException {
    return server(id).getDivision(group);
  }

  RaftLog log() throws IOException {
    return member("n1").getRaftLog();
  }

  LastValue stateMachine() throws IOException {
    return (LastValue) member("n1").getStateMachine();
  }

  /** Returns a future that completes when the test completes it, or ends. */
  CompletableFuture<Void> gate() {
    return testEnded.copy();
  }

  /**
   * Keeps n1's log worker from writing anything until the gate opens. Call it before n1 starts.
   *
   * @return the worker's queue, once n1 has started
   */
  CompletableFuture<DataQueue<?>> stallDisk(CompletableFuture<Void> gate) {
    CompletableFuture<DataQueue<?>> queue = new CompletableFuture<>();
    CodeInjectionForTesting.put(
        START_LOG_WORKER,
        (server, _, args) -> {
          if (RaftPeerId.valueOf("n1").equals(server)) {
            queue.complete((DataQueue<?>) args[0]);
            gate.join();
          }
          return true;
        });
    return queue;
  }

  /** Returns a request with entries of one term, which follow an entry of that term, if any. */
  AppendEntriesRequestProto.Builder entries(long term, int first, int count) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header("n2", "n1"))
            .setLeaderTerm(term)
            .setLeaderCommit(-1);
    if (first > 0) {
      request.setPreviousLog(TermIndex.valueOf(term, first - 1).toProto());
    }
    for (int index = first; index < first + count; index++) {
      request
          .addEntriesBuilder()
          .setTerm(term)
          .setIndex(index)
          .setStateMachineLogEntry(
              StateMachineLogEntryProto.newBuilder()
                  .setClientId(ClientId.randomId().toByteString()));
    }
    return request;
  }

  /** Returns the joint configuration of a change that removes n3. */
  LogEntryProto jointConfiguration(long term, long index) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    for (String id : servers.keySet()) {
      entry.getConfigurationEntryBuilder().addOldPeers(peer(id).getRaftPeerProto());
      if (!id.equals("n3")) {
        entry.getConfigurationEntryBuilder().addPeers(peer(id).getRaftPeerProto());
      }
    }
    return entry.build();
  }

  /** Returns the only chunk of {@link LastValue#SNAPSHOT}, from the leader of its term. */
  InstallSnapshotRequestProto.Builder snapshot() {
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(header("n2", "n1"))
        .setLeaderTerm(LastValue.SNAPSHOT.getTerm())
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                .setRequestId("transfer")
                .setTermIndex(LastValue.SNAPSHOT.toProto())
                .setDone(true));
  }

  CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto.Builder request)
      throws IOException {
    return server("n1").appendEntriesAsync(request.build());
  }

  /** Sends entries to n1, and waits until it has acknowledged them. */
  void append(AppendEntriesRequestProto.Builder request) throws Exception {
    assertThat(resultOf(send(request)).getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  InstallSnapshotResult install(InstallSnapshotRequestProto.Builder chunk) throws IOException {
    return server("n1").installSnapshot(chunk.build()).getResult();
  }

  /** Returns the vote request of n3, whose log ends with this entry. */
  RequestVoteRequestProto.Builder candidate(long term, TermIndex last) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(header("n3", "n1"))
        .setCandidateTerm(term)
        .setCandidateLastEntry(last.toProto());
  }

  boolean votesFor(RequestVoteRequestProto.Builder candidate) throws IOException {
    return server("n1").requestVote(candidate.build()).getServerReply().getSuccess();
  }

  /** Makes a follower a candidate. Its last entry must be of its current term. */
  void startElection(String id) throws IOException {
    RaftServer.Division follower = member(id);
    StartLeaderElectionRequestProto request =
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(header(follower.getInfo().getLeaderId().toString(), id))
            .setLeaderLastEntry(follower.getRaftLog().getLastEntryTermIndex().toProto())
            .build();
    assertThat(server(id).startLeaderElection(request).getServerReply().getSuccess()).isTrue();
  }

  void elect(String id) throws IOException {
    startElection(id);
    eventually(member(id).getInfo()::isLeaderReady);
  }

  void write(String leader, String value) throws Exception {
    var _ = submit(leader, RaftClientRequest.writeRequestType(), value);
  }

  String read(String leader) throws Exception {
    return submit(leader, RaftClientRequest.readRequestType(), "value")
        .getMessage()
        .getContent()
        .toStringUtf8();
  }

  private RaftClientReply submit(String id, RaftClientRequest.Type type, String message)
      throws Exception {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(ClientId.randomId())
            .setServerId(RaftPeerId.valueOf(id))
            .setGroupId(group)
            .setMessage(Message.valueOf(message))
            .setType(type)
            .build();
    RaftClientReply reply = resultOf(server(id).submitClientRequestAsync(request));
    assertThat(reply.isSuccess()).as("%s", reply).isTrue();
    return reply;
  }

  private RaftRpcRequestProto header(String from, String to) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(from))
        .setReplyId(ByteString.copyFromUtf8(to))
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
        .build();
  }

  static <T> T resultOf(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  static void eventually(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(condition);
  }
}
