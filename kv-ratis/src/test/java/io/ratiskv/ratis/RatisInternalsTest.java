package io.ratiskv.ratis;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Resolves every name that we reach by reflection, without starting a server. */
class RatisInternalsTest {
  /**
   * Each user of {@link RatisInternals}, and below it the members that it names. A line starts with
   * a class in {@code org.apache.ratis}. A field has its type, and a method the parameters of each
   * overload. The class itself has only its name.
   */
  private static final String USES =
      """
      ApplyBacklog
        server.impl.RaftServerImpl transactionManager:TransactionManager
        server.impl.TransactionManager contexts:ConcurrentMap
      ApplyingThread
        server.impl.RaftServerImpl state:ServerState
        server.impl.ServerState stateMachineUpdater:MemoizedSupplier
        server.impl.StateMachineUpdater state:State stopIndex:AtomicReference
        server.impl.StateMachineUpdater$State RUNNING:State EXCEPTION:State
      CacheEviction
        server.raftlog.segmented.SegmentedRaftLog cacheEviction:AwaitToRun
        util.AwaitToRun daemon:AtomicReference
      Elections
        server.impl.RaftServerImpl role:RoleInfo leaderElectionMetrics:LeaderElectionMetrics
          changeToFollowerAndPersistMetadata(long,boolean,Object)
        server.impl.RoleInfo leaderElection:AtomicReference
        server.metrics.LeaderElectionMetrics electionTime:Timekeeper
        server.impl.LeaderElection LeaderElection daemon:Daemon server:ServerInterface
        server.impl.LeaderElection$ConfAndTerm conf:RaftConfigurationImpl
        server.impl.LeaderElection$ServerInterface initElection(Phase) changeToLeader() shutdown()
          rejected(long,ResultAndTerm) requestVote(RequestVoteRequestProto) getCurrentTerm() getId()
          getLastCommittedIndex() getLastEntry() getLeaderElectionTimer() getMemberId()
          getRandomElectionTimeout() getThreadGroup() isAlive() isCandidate() isPreVoteEnabled()
          onNewLeaderElectionCompletion()
      GrpcConnections
        thirdparty.io.grpc.netty.NettyServerBuilder channelFactory:ChannelFactory
          bossEventLoopGroupPool:ObjectPool workerEventLoopGroupPool:ObjectPool
      WritingThread
        server.raftlog.segmented.SegmentedRaftLog fileLogWorker:SegmentedRaftLogWorker
        server.raftlog.segmented.SegmentedRaftLogWorker running:boolean
          workerThreadExecutor:ExecutorService
      InterruptedClose
        server.impl.RaftServerImpl closeFinishedLatch:CountDownLatch lifeCycle:LifeCycle close()
        util.LifeCycle current:AtomicReference
      JointConsensus
        server.impl.RaftServerImpl state:ServerState
        server.impl.ServerState log:MemoizedSupplier
        server.impl.RaftConfigurationImpl oldConf:PeerConfiguration
        server.raftlog.RaftLogSequentialOps append(long,RaftConfiguration) append(List)
          append(long,TransactionContext) append(LogEntryProto[])
      LogFiles
        server.raftlog.segmented.SegmentedRaftLog fileLogWorker:SegmentedRaftLogWorker
        server.raftlog.segmented.SegmentedRaftLogWorker out:SegmentedRaftLogOutputStream
        server.raftlog.segmented.SegmentedRaftLogOutputStream name:String
      LogTasks
        server.raftlog.segmented.SegmentedRaftLog fileLogWorker:SegmentedRaftLogWorker
        server.raftlog.segmented.SegmentedRaftLogWorker running:boolean
          raftLogMetrics:SegmentedRaftLogMetrics
        server.raftlog.segmented.SegmentedRaftLogWorker$StartLogSegment StartLogSegment
        server.raftlog.segmented.SegmentedRaftLogWorker$FinalizeLogSegment FinalizeLogSegment
        server.raftlog.segmented.SegmentedRaftLogWorker$TruncateLog TruncateLog
        server.raftlog.segmented.SegmentedRaftLogWorker$PurgeLog PurgeLog
        server.metrics.SegmentedRaftLogMetrics taskClassTimers:Map
      OrderedRequests
        server.impl.RaftServerImpl state:ServerState
        server.impl.ServerState updateConfiguration(List)
      PeerAddresses
        util.PeerProxyMap peers:Map
        util.PeerProxyMap$PeerAndProxy peer:RaftPeer
      PeerAppender
        server.leader.LogAppenderBase buffer:DataQueue
        server.leader.InstallSnapshotRequests$Iter current:FileChunkReader
      PeerChannels
        server.RaftServerRpcWithProxy proxiesSupplier:Supplier
        util.PeerProxyMap createProxy:CheckedFunction
        grpc.server.GrpcServerProtocolClient asyncStub:RaftServerProtocolServiceStub
      PeerPing
        grpc.server.GrpcServerProtocolClient resetConnectBackoff()
      PendingTruncations
        server.raftlog.segmented.SegmentedRaftLog fileLogWorker:SegmentedRaftLogWorker
        server.raftlog.segmented.SegmentedRaftLogWorker flushIndex:RaftLogIndex
      Promotion
        server.impl.LeaderStateImpl stagingCatchupGap:int
      RatisTimers
        util.TimeoutTimer timers:List
        util.MemoizedBase value:Object
      Removal
        server.impl.RaftServerImpl lifeCycle:LifeCycle
        util.LifeCycle current:AtomicReference
      Standing
        server.impl.RaftServerImpl state:ServerState startComplete:AtomicBoolean
          startAsPeer(RaftPeerRole)
        server.impl.ServerState configurationManager:ConfigurationManager
        server.impl.ConfigurationManager configurations:NavigableMap
      UnusedSegments
        server.raftlog.segmented.SegmentedRaftLog cache:SegmentedRaftLogCache
        server.raftlog.segmented.SegmentedRaftLogCache evictionPolicy:CacheInvalidationPolicy
        server.raftlog.segmented.SegmentedRaftLogCache$LogSegmentList segments:List
        server.raftlog.segmented.LogSegment entryCache:Map startIndex:long endIndex:long
      VoteFile
        server.impl.RaftServerImpl state:ServerState
        server.impl.ServerState raftStorage:MemoizedCheckedSupplier
        server.storage.RaftStorageImpl metaFile:MetaFile
        server.storage.RaftStorageImpl$MetaFile ref:AtomicReference
      Votes
        server.impl.RaftServerImpl state:ServerState role:RoleInfo
        server.impl.ServerState grantVote(RaftPeerId) persistMetadata()
        server.impl.RoleInfo followerState:AtomicReference
        server.impl.FollowerState lastRpcTime:Timestamp
      """;

  private static final Pattern WORD_LITERAL =
      Pattern.compile("(?<!@SuppressWarnings\\()\"([A-Za-z_][\\w$]*)\"");

  /** The literals of one word in those classes that name nothing in Ratis's code. */
  private static final Set<String> NOT_NAMES = Set.of("removed");

  record Use(String user, String type, List<String> members) {}

  static List<Use> uses() {
    List<Use> uses = new ArrayList<>();
    for (String block : USES.split("\n(?=\\S)", -1)) {
      String[] lines = block.split("\n  (?=\\S)", -1);
      for (int i = 1; i < lines.length; i++) {
        List<String> words = List.of(lines[i].strip().split("\\s+", -1));
        uses.add(new Use(lines[0], words.get(0), words.subList(1, words.size())));
      }
    }
    return uses;
  }

  @ParameterizedTest
  @MethodSource("uses")
  void ratisHasEveryListedMember(Use use) throws ClassNotFoundException {
    Class<?> type =
        Class.forName("org.apache.ratis." + use.type(), false, getClass().getClassLoader());
    List<String> listed = use.members().stream().map(RatisInternalsTest::nameAndKind).toList();

    assertThat(members(type).filter(member -> listed.contains(nameAndKind(member))))
        .as("%s", use)
        .containsExactlyInAnyOrderElementsOf(use.members());
  }

  @Test
  void theListHasExactlyTheNamesInTheSources() throws IOException {
    Set<String> named = new TreeSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String user = file.getFileName().toString().replace(".java", "");
        String source = Files.readString(file);
        if (source.contains("RatisInternals.")) {
          WORD_LITERAL
              .matcher(source)
              .results()
              .map(literal -> literal.group(1))
              .filter(word -> !NOT_NAMES.contains(word))
              .forEach(word -> named.add(user + " " + word));
        }
      }
    }
    Set<String> listed = new TreeSet<>();
    for (Use use : uses()) {
      use.members().forEach(member -> listed.add(use.user() + " " + name(member)));
    }

    assertThat(named).containsExactlyInAnyOrderElementsOf(listed);
  }

  private static String name(String member) {
    return member.replaceAll("[:(].*", "");
  }

  private static String nameAndKind(String member) {
    return member.replaceAll("([:(]).*", "$1");
  }

  private static Stream<String> members(Class<?> type) {
    Stream<String> fields =
        Arrays.stream(type.getDeclaredFields())
            .map(field -> field.getName() + ":" + field.getType().getSimpleName());
    Stream<String> methods =
        Arrays.stream(type.getDeclaredMethods())
            .map(method ->
                Arrays.stream(method.getParameterTypes())
                    .map(Class::getSimpleName)
                    .collect(joining(",", method.getName() + "(", ")")));
    return Stream.concat(Stream.of(type.getSimpleName()), Stream.concat(fields, methods));
  }
}
