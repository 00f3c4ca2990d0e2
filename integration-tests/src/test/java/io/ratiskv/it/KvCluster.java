package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster in this JVM: Ratis's MiniRaftCluster, with the state machine in each Raft server and
 * the service in front of it. For tests that inspect the servers or hold back their messages.
 * {@link io.ratiskv.it.process.KvProcesses} runs a cluster as separate processes instead.
 *
 * <p>This is a JUnit extension: an instance field gives each test a new cluster, and a static field
 * shares one across the class. A test fails if a server reported a {@link Fatal} error. When a test
 * fails, each server's state is logged. Only one cluster may run in a JVM at a time.
 *
 * <p>Servers are named {@code s0}, {@code s1}, … A restarted server keeps its client port.
 */
public final class KvCluster
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        TestExecutionExceptionHandler {
  public static final String NAME = "it";

  /** The log index of a cluster that has run for years. It does not fit in 32 bits. */
  static final long LARGE_INDEX = 5_000_000_000L;

  /** Where the log of a test's cluster begins, unless the test chooses. */
  static final long START_INDEX = Long.getLong("log.index", 0);

  private static final Logger LOG = LoggerFactory.getLogger(KvCluster.class);

  /** A leader steps down after a JVM pause longer than this; see {@link RaftSettings}. */
  private static final Duration STEP_DOWN = Duration.ofSeconds(2);

  private final int size;
  private final SnapshotPolicy snapshots;
  private final long segmentBytes;
  private final Links links = new Links();
  private @Nullable MiniServers servers;
  private Duration electionTimeout = ServerConfig.DEFAULT_ELECTION_TIMEOUT;
  private List<Duration> electionTimeouts = List.of();
  private Engines engines = Engines.MEMORY;
  private long startIndex = START_INDEX;
  private boolean shared;
  private boolean keepsData;

  private KvCluster(int size, SnapshotPolicy snapshots, long segmentBytes) {
    this.size = size;
    this.snapshots = snapshots;
    this.segmentBytes = segmentBytes;
  }

  public static KvCluster of(int servers) {
    return of(servers, SnapshotPolicy.DEFAULT, 1 << 20);
  }

  public static KvCluster of(int servers, SnapshotPolicy snapshots, long segmentBytes) {
    return new KvCluster(servers, snapshots, segmentBytes);
  }

  /**
   * Overrides the election timeouts. Long timeouts avoid elections. If they are far apart, two
   * servers may both believe that they are the leader: a follower without heartbeats starts an
   * election between {@code min} and {@code max}, but an isolated leader steps down only after
   * {@code max}.
   */
  public KvCluster withElectionTimeouts(Duration min, Duration max) {
    electionTimeouts = List.of(min, max);
    return this;
  }

  /** Keeps the leader in office through a pause of the machine, for tests that need no election. */
  public KvCluster withStableLeader() {
    return withElectionTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(7));
  }

  /** Shortens the election timeout and the timeouts derived from it. */
  KvCluster withElectionTimeout(Duration timeout) {
    electionTimeout = timeout;
    return this;
  }

  /** Replaces the memory engine. Servers on RocksDB ignore the cluster's snapshot policy. */
  public KvCluster withEngines(Engines chosen) {
    engines = chosen;
    return this;
  }

  /** Starts the servers from an empty snapshot at {@link #LARGE_INDEX}. */
  KvCluster withLargeIndex() {
    startIndex = LARGE_INDEX;
    return this;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    shared = true;
    start();
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    if (!shared) {
      start();
    }
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    keepData();
    LOG.error("{} failed with {}\n{}", context.getDisplayName(), failure, describe());
    throw failure;
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    links.heal();
    List<String> fatals = servers().fatals();
    if (!shared) {
      stop();
    }
    assertThat(fatals).as("what servers gave up for").isEmpty();
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (shared) {
      stop();
    }
  }

  /** Starts the cluster. Call this only if it is not registered as a JUnit extension. */
  public void start() throws IOException {
    links.install();
    RaftProperties properties = new RaftProperties();
    RaftSettings.apply(properties, segmentBytes);
    RaftSettings.electionTimeout(properties, electionTimeout);
    if (!electionTimeouts.isEmpty()) {
      RaftServerConfigKeys.Rpc.setTimeoutMin(properties, time(electionTimeouts.get(0)));
      RaftServerConfigKeys.Rpc.setTimeoutMax(properties, time(electionTimeouts.get(1)));
      if (electionTimeouts.get(1).compareTo(STEP_DOWN) > 0) {
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
            properties, time(electionTimeouts.get(1)));
      }
    }
    servers = MiniServers.start(size, startIndex, snapshots, engines, properties, links);
    Eventually.until(
        "all servers follow one leader",
        () -> presentLeader().filter(this::isFollowedByAll).isPresent());
    assertThat(committedIndex()).as("where the log starts").isGreaterThanOrEqualTo(startIndex);
    Eventually.until("the cluster has the newest feature level", this::raiseFeatureLevel);
  }

  /**
   * Returns whether the level is the newest, and otherwise raises it. These servers start without a
   * first snapshot, so their leader would do that at some moment during the test.
   */
  private boolean raiseFeatureLevel() {
    RatisRaft leader = new RatisRaft(division(leader()), AddressBook.STORED);
    if (leader.state().featureLevel() < FeatureLevel.NEWEST) {
      LogEntry empty = LogEntry.newBuilder().setFeatureLevel(FeatureLevel.NEWEST).build();
      var _ = leader.submit(new EntryMessage(empty, EntryListener.NONE));
    }
    return ids().stream().allMatch(id -> state(id).featureLevel() == FeatureLevel.NEWEST);
  }

  private boolean isFollowedByAll(String leader) {
    return ids().stream()
        .map(this::info)
        .allMatch(each ->
            division(leader).getId().equals(each.getLeaderId())
                && each.getCurrentTerm() == info(leader).getCurrentTerm());
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }

  public void stop() throws IOException {
    links.heal();
    servers().stop(keepsData);
    links.uninstall();
    servers = null;
  }

  /** Keeps the servers' data directories when the cluster stops. */
  public void keepData() {
    keepsData = true;
  }

  /** Returns the fatal errors that servers reported. */
  public List<String> fatals() {
    return servers().fatals();
  }

  private MiniServers servers() {
    MiniServers running = servers;
    if (running == null) {
      throw new IllegalStateException("the cluster is not running");
    }
    return running;
  }

  /** Returns the ids of all servers, including those that are down. */
  public List<String> ids() {
    return servers().ids();
  }

  public List<String> idsBut(String id) {
    return ids().stream().filter(other -> !other.equals(id)).toList();
  }

  public RaftServer.Division division(String id) {
    return servers().division(id);
  }

  DivisionInfo info(String id) {
    return division(id).getInfo();
  }

  public KvStateMachine stateMachine(String id) {
    return servers().stateMachine(id);
  }

  public KvState state(String id) {
    return stateMachine(id).state();
  }

  /** Waits for a leader that accepts writes, and returns the one with the highest term. */
  public String leader() {
    List<String> found = new ArrayList<>();
    Eventually.until(
        "a leader",
        () -> {
          found.clear();
          presentLeader().ifPresent(found::add);
          return !found.isEmpty();
        });
    return found.get(0);
  }

  /** Returns the ready leader with the highest term, if any, without waiting. */
  public Optional<String> presentLeader() {
    return servers().up().stream()
        .filter(id -> info(id).isAlive() && info(id).isLeader() && info(id).isLeaderReady())
        .max(Comparator.comparingLong(id -> info(id).getCurrentTerm()));
  }

  /** Waits for a leader other than the given server. */
  String leaderOtherThan(String id) {
    Eventually.until(
        "a leader other than " + id, () -> presentLeader().filter(l -> !l.equals(id)).isPresent());
    return leader();
  }

  List<String> followers() {
    String leader = leader();
    return servers().up().stream().filter(id -> !id.equals(leader)).toList();
  }

  /** Kills a server as abruptly as possible in one JVM: Ratis stops before the service. */
  public void kill(String id) {
    servers().kill(id);
  }

  /** Restarts a server with its data, killing it first if it is running. */
  public void restart(String id) throws IOException {
    servers().restart(id, false);
  }

  /** Kills all servers. The leader is the last, so that the others elect no successor meanwhile. */
  void killAll() {
    Optional<String> leader = presentLeader();
    leader.map(this::idsBut).orElseGet(this::ids).forEach(this::kill);
    leader.ifPresent(this::kill);
  }

  /** Kills all servers, then restarts them. */
  public void restartAll() throws IOException {
    killAll();
    for (String id : ids()) {
      restart(id);
    }
  }

  /**
   * Restarts a server without its data, which forces the leader to send a snapshot. Operators must
   * not do this: a voter that forgets what it acknowledged can lose writes.
   */
  void wipeAndRestart(String id) throws IOException {
    servers().restart(id, true);
  }

  /** Partitions a server from the other servers; clients still reach it. */
  public void isolate(String id) {
    links.isolate(id, idsBut(id));
  }

  /** Partitions a server for Ratis messages only; the services still reach each other. */
  void isolateRaft(String id) {
    links.letServicesPass();
    isolate(id);
  }

  /** Partitions the given servers from the rest; clients reach both sides. */
  public void split(List<String> side) {
    List<String> others = ids().stream().filter(id -> !side.contains(id)).toList();
    side.forEach(id -> links.isolate(id, others));
  }

  /** Holds back all messages from a server; it still receives those of the others. */
  public void silence(String id) {
    links.silence(id, idsBut(id));
  }

  /** Holds back all messages to a server; the others still receive its messages. */
  public void deafen(String id) {
    idsBut(id).forEach(other -> links.silence(other, List.of(id)));
  }

  public void heal() {
    links.heal();
  }

  public Links links() {
    return links;
  }

  /**
   * Transfers the leadership, as an operator does; returns false if that takes longer than the
   * timeout.
   */
  public boolean transferLeadership(String leader, String next, Duration timeout)
      throws IOException {
    return servers().transfer(leader, next, timeout);
  }

  /** Makes a server the leader, and heals all links afterwards. */
  void elect(String id) {
    while (!leader().equals(id)) {
      String old = leader();
      Eventually.until(
          id + " has the log of " + old,
          () ->
              division(id).getRaftLog().getNextIndex()
                  >= division(old).getRaftLog().getNextIndex());
      links.onlyCandidate(id);
      links.isolate(old, idsBut(old));
      Eventually.until(id + " leads", () -> presentLeader().filter(id::equals).isPresent());
      links.heal();
    }
  }

  public String endpoint(String id) {
    return servers().endpoint(id);
  }

  int port(String id) {
    return servers().port(id);
  }

  String[] endpoints() {
    return ids().stream().map(this::endpoint).toArray(String[]::new);
  }

  KvClientBuilder builder() {
    return KvClient.builder().endpoints(endpoints()).cluster(NAME);
  }

  KvClient client() {
    return builder().timeout(Eventually.TIMEOUT).build();
  }

  AsyncKvClient asyncClient() {
    return builder().timeout(Eventually.TIMEOUT).buildAsync();
  }

  /** Opens a stream to one server and completes the handshake. */
  RawClient raw(String id) {
    return RawClient.greeted(port(id), NAME);
  }

  /** Makes a server take a snapshot, as an operator does. */
  public long snapshot(String id) {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      return admin.snapshot(endpoint(id));
    }
  }

  /** Returns the segment files of a server's log. */
  List<File> segments(String id) {
    return servers().segments(id);
  }

  long logBytes(String id) {
    return servers().logBytes(id);
  }

  /**
   * Waits until all running servers have applied the same entries, including every write that was
   * acknowledged before this call, and compares their digests.
   */
  public KvState.DigestAt awaitEqualDigests() {
    long committed = committedIndex();
    List<KvState.DigestAt> digests = new ArrayList<>();
    Eventually.until(
        "all servers have applied the same entries, at least up to " + committed,
        () -> {
          if (!haveAllApplied(committed)) {
            return false;
          }
          digests.clear();
          servers().up().forEach(id -> digests.add(state(id).digest()));
          return digests.stream().mapToLong(KvState.DigestAt::index).distinct().count() == 1
              && presentLeader().isPresent();
        });
    assertThat(digests).as("digests of %s", servers().up()).containsOnly(digests.get(0));
    return digests.get(0);
  }

  /**
   * Waits for a leader, and returns an index that covers every acknowledged write. An applied index
   * or a digest may not, because a leader replies while it is still applying the entry.
   */
  private long committedIndex() {
    return division(leader()).getRaftLog().getLastCommittedIndex();
  }

  private boolean haveAllApplied(long index) {
    return servers().up().stream().allMatch(id -> info(id).getLastAppliedIndex() >= index);
  }

  /** Returns the state of each server, for a log or an error message. */
  public String describe() {
    return servers().describe();
  }
}
