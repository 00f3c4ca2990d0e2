package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.replication.Links;
import io.ratiskv.ratis.server.replication.PeerLink;
import io.ratiskv.ratis.server.replication.PeerLinks;
import io.ratiskv.ratis.server.replication.UnreadableEntries;
import io.ratiskv.ratis.server.transport.PeerRpcType;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that replication recovers from a fault without a new entry, an election or a restart. */
@Slow
class ReplicationFaultsTest extends ScriptedLeader {
  private static final String RECEIVE_ENTRIES = "RaftServerImpl.appendEntries";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final List<String> halts = new CopyOnWriteArrayList<>();

  @AfterEach
  void removeHook() {
    CodeInjectionForTesting.remove(RECEIVE_ENTRIES);
  }

  /** With three servers, the entry is committed before the connection breaks. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aLeaderRecoversTheLostAcknowledgementOfItsFirstEntry(int running) throws Exception {
    start(true, running);
    DivisionInfo leader = n1().getInfo();
    PeerLink link = links().to(RaftPeerId.valueOf("n2"));
    AtomicBoolean hasBroken = new AtomicBoolean();
    RaftLog log = server(2).getRaftLog();
    CodeInjectionForTesting.put(
        RECEIVE_ENTRIES,
        (server, from, args) -> {
          if (server.toString().equals("n2")
              && ((AppendEntriesRequestProto) args[1]).getEntriesCount() > 0
              && log.getNextIndex() == 1
              && !hasBroken.getAndSet(true)) {
            await().atMost(TIMEOUT).until(() -> running == 2 || leader.isLeaderReady());
            Links.breakStreams(link);
          }
          return true;
        });

    electN1();

    await()
        .atMost(TIMEOUT)
        .until(
            () -> Arrays.stream(leader.getFollowerMatchIndices()).filter(i -> i == 1).count(),
            matching -> matching == running - 1);
    assertThat(hasBroken).isTrue();
    assertThat(n1().getRaftLog().getNextIndex()).isEqualTo(2);
  }

  @Test
  void aLeaderReplacesManyConflictingEntriesWithoutBackingOff() throws Exception {
    start(true, 2);
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(
        n1().getRaftServer().getProperties(), "10ms,30, 600s,1000");
    server(2).getRaftServer().appendEntries(entries(1, 0, 60).setServerRequest(to("n2")).build());
    append(2, 60);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);

    startElection();

    await().atMost(TIMEOUT).until(n1().getInfo()::isLeaderReady);
    assertThat(server(2).getRaftLog().getTermIndex(0).getTerm()).isEqualTo(2);
  }

  @Test
  void aJoiningServerWhoseAppenderFailsIsAddedOnlyWithItsEntries() throws Exception {
    start(true, 3);
    electN1();
    RaftPeer n3 = server(3).getPeer();
    changeMembers(n1().getPeer(), server(2).getPeer());
    long last = n1().getRaftLog().getLastCommittedIndex();
    AtomicInteger failures = new AtomicInteger(2);
    failAppenderOfN3(() -> failures.getAndDecrement() > 0);

    changeMembers(n1().getPeer(), server(2).getPeer(), n3);

    assertThat(failures).hasNegativeValue();
    assertThat(server(3).getRaftLog().getFlushIndex()).isGreaterThanOrEqualTo(last);
  }

  @Test
  void aLeaderTakesAndSendsASnapshotInsteadOfEntriesThatItCannotRead() throws Exception {
    RatisRaft leader = leadWithEntriesThatN3CannotGet();

    assertThatN3GetsASnapshot(leader, 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLeaderReplacesItsDamagedSnapshotInsteadOfSendingIt(boolean isMissing) throws Exception {
    RatisRaft leader = leadWithEntriesThatN3CannotGet();
    assertThat(new Snapshots(leader).take()).succeedsWithin(TIMEOUT);
    Path file = n1().getStateMachine().getLatestSnapshot().getFiles().get(0).getPath();
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
    if (isMissing) {
      Files.delete(file);
    }
    LogEntry empty = LogEntry.newBuilder().setFeatureLevel(leader.state().featureLevel()).build();
    assertThat(leader.submit(new EntryMessage(empty, EntryListener.NONE))).succeedsWithin(TIMEOUT);

    assertThatN3GetsASnapshot(leader, 2);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aLeaderClosesItsSnapshotAfterEachFailedTransfer() throws Exception {
    RatisRaft leader = leadWithEntriesThatN3CannotGet();
    LogAppender appender = anAppenderOfN1();
    assertThat(appender.stopAsync()).succeedsWithin(TIMEOUT);
    Path file = Files.write(leader.logDirectory().resolveSibling("sent"), new byte[1 << 20]);
    SnapshotInfo snapshot = new FileListSnapshotInfo(List.of(new FileInfo(file, null)), 1, 1);

    for (int transfer = 0; transfer < 10; transfer++) {
      var _ = appender.newInstallSnapshotRequests("abandoned", snapshot).iterator().next();
    }

    assertThat(new File("/proc/self/fd").listFiles())
        .filteredOn(descriptor -> refersTo(descriptor, file))
        .hasSize(1);
  }

  /** Ratis calls this method for each acknowledgement, and logs its failure as an error. */
  @Test
  void anAcknowledgementThatReachesAClosedLeaderCausesNoError() throws Exception {
    start(true, 3);
    electN1();
    LogAppender appender = anAppenderOfN1();

    n1().getRaftServer().close();

    assertThatNoException().isThrownBy(appender::notifyLogAppender);
  }

  private LogAppender anAppenderOfN1() throws Exception {
    Object role = RatisInternals.get(n1(), "role");
    Object state = ((AtomicReference<?>) RatisInternals.get(role, "leaderState")).get();
    return (LogAppender) ((Iterable<?>) RatisInternals.get(state, "senders")).iterator().next();
  }

  private static boolean refersTo(File descriptor, Path file) {
    try {
      return Files.isSameFile(descriptor.toPath(), file);
    } catch (IOException e) {
      // It was closed meanwhile.
      return false;
    }
  }

  /** Elects n1 while n3 is cut off, and corrupts the first segment of its log. */
  private RatisRaft leadWithEntriesThatN3CannotGet() throws Exception {
    start(
        3,
        () ->
            new KvStateMachine(
                new SnapshotPolicy(SnapshotPolicy.NEVER, SnapshotPolicy.NEVER),
                StorageConfig.DEFAULT,
                LongSteps.logged(),
                (reason, message, cause) -> halts.add(message),
                new LogWorkarounds(),
                entry -> {},
                () -> {}));
    failAppenderOfN3(() -> true);
    electN1();
    RatisRaft leader = new RatisRaft(n1(), AddressBook.STORED);
    Files.writeString(leader.logDirectory().resolve("log_0-0"), "not a log segment");
    Object cache = RatisInternals.get(n1().getRaftLog(), "cache");
    Object closed = RatisInternals.get(RatisInternals.get(cache, "closedSegments"), "segments");
    RatisInternals.call(((List<?>) closed).get(0), "evictCache");
    return leader;
  }

  private void assertThatN3GetsASnapshot(RatisRaft leader, long index) throws IOException {
    failAppenderOfN3(() -> false);
    Snapshots snapshots = new Snapshots(leader);
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          snapshots.check();
          return !halts.isEmpty() || server(3).getInfo().getLastAppliedIndex() == index;
        });
    assertThat(halts).isEmpty();
    assertThat(new RatisRaft(server(3), AddressBook.STORED).snapshotIndex()).isEqualTo(index);
  }

  @Test
  void aLeaderHaltsIfEntriesThatNoSnapshotCanReplaceStayUnreadable() throws Exception {
    start(true);
    FollowerInfo follower =
        RatisInternals.intercept(
            FollowerInfo.class, this, call -> call.name().equals("getNextIndex") ? 3L : null);
    UnreadableEntries unreadable = new UnreadableEntries(n1(), follower);

    for (int failures = 0; failures < 7; failures++) {
      assertThat(RaftServers.hasLogFailed(n1())).isFalse();
      unreadable.failed(new IOException("a bad sector"));
    }

    assertThat(RaftServers.hasLogFailed(n1())).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aChunkOutOfSequenceLeavesTheElectionTimerRunning(boolean checked) throws Exception {
    start(checked);
    assertThat(sendChunk("current", 0)).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(sendChunk("abandoned", 7)).isInstanceOf(Status.Code.class);

    Object role = RatisInternals.get(n1(), "role");
    Object timer = ((AtomicReference<?>) RatisInternals.get(role, "followerState")).get();
    assertThat((AtomicInteger) RatisInternals.get(timer, "outstandingOp"))
        .hasValue(checked ? 0 : 1);
  }

  @Test
  void aLateChunkWithTheExpectedIndexDoesNotDisturbTheCurrentTransfer() throws Exception {
    start(true);
    assertThat(sendChunk("current", 0)).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(sendChunk("abandoned", 1)).isInstanceOf(Status.Code.class);

    assertThat(sendChunk("current", 1)).isEqualTo(InstallSnapshotResult.SUCCESS);
  }

  @Test
  void anInstallStopsWaitingForAHungDiskWhenTheServerStops() throws Exception {
    start(true);
    append(1, 9);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    RaftServers.stallTruncations(n1(), disk);
    var _ = install(true);
    await().atMost(TIMEOUT).until(() -> n1().getRaftLog().getNextIndex() == 5);

    ((PeerGate) RatisInternals.get(PeerRpcType.ports(n1().getRaftServer()), "gate")).close();

    assertThat(reply()).isInstanceOf(Status.Code.class);
  }

  @Test
  @Timeout(60)
  @SuppressWarnings("try") // The lock only has to be held.
  void aLogClosesWhileItsEvictionThreadWaitsForTheLock() throws Exception {
    start(true);
    LogWorkarounds.attach(n1());
    RaftLogBase log = (RaftLogBase) n1().getRaftLog();
    var lock = (ReentrantReadWriteLock) RatisInternals.read(RaftLogBase.class, "lock", log);
    AwaitToRun eviction = (AwaitToRun) RatisInternals.get(log, "cacheEviction");

    try (AutoCloseable held = log.writeLock()) {
      // Each term has its own segment, and the cache has room for one.
      for (int index = 0; index < 4; index++) {
        var _ = log.appendEntry(entries(index + 1, index, 1).getEntries(0));
      }
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            eviction.signal();
            return lock.hasQueuedThreads();
          });
      log.close();
    }

    assertThat(log.isOpened()).isFalse();
  }

  @Test
  void aJoiningServerIsCalledAtItsCorrectedAddress() throws Exception {
    start(true);
    try (ServerSocket wrong = listen();
        ServerSocket right = listen()) {
      links().addresses.prefer(n1().getRaftServer(), List.of(n4(wrong)));
      awaitCall(wrong);

      awaitCall(right);
    }
  }

  private static ServerSocket listen() throws IOException {
    ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    port.setSoTimeout(100);
    return port;
  }

  private static RaftPeer n4(ServerSocket port) {
    return RaftPeer.newBuilder().setId("n4").setAddress("127.0.0.1:" + port.getLocalPort()).build();
  }

  /** Lists n4 as joining at a port, until n1 connects to that port. */
  private void awaitCall(ServerSocket port) {
    await()
        .atMost(TIMEOUT)
        .ignoreException(SocketTimeoutException.class)
        .untilAsserted(() -> {
          links().check(n1(), List.of(n4(port)));
          port.accept().close();
        });
  }

  private PeerLinks links() throws IOException {
    return PeerRpcType.ports(n1().getRaftServer()).links;
  }

  private RaftServer.Division server(int number) throws IOException {
    return servers.division(servers.running().get(number - 1));
  }

  /** Makes n1 a ready leader, with entry 0 in a closed segment and its own first entry after it. */
  private void electN1() throws Exception {
    LogEntryProto.Builder members = LogEntryProto.newBuilder().setTerm(1);
    for (RaftPeer peer : n1().getGroup().getPeers()) {
      members.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
    }
    send(entries(1, 0, 0).addEntries(members));
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    startElection();
    await().atMost(TIMEOUT).until(n1().getInfo()::isLeaderReady);
  }

  private void changeMembers(RaftPeer... members) throws IOException {
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            ClientId.randomId(), n1().getId(), servers.groupId(), 1, List.of(members));
    assertThat(n1().getRaftServer().setConfigurationAsync(request))
        .succeedsWithin(TIMEOUT)
        .matches(RaftClientReply::isSuccess);
  }

  private static void failAppenderOfN3(BooleanSupplier fails) {
    CodeInjectionForTesting.put(
        SEND_REQUEST,
        (server, to, args) -> {
          if (args[0] instanceof AppendEntriesRequestProto append
              && append.getServerRequest().getReplyId().toStringUtf8().equals("n3")
              && fails.getAsBoolean()) {
            throw new IllegalStateException("a failure of the appender");
          }
          return true;
        });
  }

  private Object sendChunk(String transfer, int index) throws InterruptedException {
    InstallSnapshotRequestProto.Builder chunk = chunk(false);
    chunk.getSnapshotChunkBuilder().setRequestId(transfer).setRequestIndex(index);
    var _ = send(chunk);
    return reply();
  }
}
