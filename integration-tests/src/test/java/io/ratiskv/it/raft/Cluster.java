package io.ratiskv.it.raft;

import io.ratiskv.it.JvmServers;
import io.ratiskv.it.raft.Invariants.Members;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.LifeCycle;

/** Complete servers in this JVM, each with a thread that restarts it after a crash. Thread-safe. */
final class Cluster extends JvmServers implements AutoCloseable {
  static final String NAME = "raft";
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(200);

  final Map<String, Node> nodes = new ConcurrentSkipListMap<>();
  final Invariants invariants = new Invariants();
  final LastingFaults lasting;
  final Scheduler scheduler;

  private final Map<String, Semaphore> crashes = new ConcurrentSkipListMap<>();
  private final ExecutorService supervisors = Executors.newCachedThreadPool();
  final Path directory;
  private final Trace trace;
  private final Random random;
  private volatile boolean isClosed;

  Cluster(Path directory, Trace trace, long seed) {
    this.directory = directory;
    this.trace = trace;
    this.random = new Random(seed);
    this.lasting = new LastingFaults(this, trace, random.nextLong());
    this.scheduler =
        new Scheduler(nodes, new Observer(invariants, nodes, trace), lasting, trace, seed);
  }

  /** Starts the founding members, and returns when they have committed an entry. */
  void start(int size) {
    for (int i = 0; i < size; i++) {
      create();
    }
    List<Member> members = nodes.values().stream().map(node -> node.member).toList();
    for (Node node : nodes.values()) {
      node.servers = members;
      node.supervisor = supervisors.submit(() -> supervise(node, false));
    }
    trace.await(
        "the cluster has started",
        () ->
            trace.violation() != null
                || (running().size() == size && invariants.committedMembers() != null));
  }

  /** Starts a server that waits to be added. */
  void startJoiner(Node joiner) {
    joiner.servers =
        Stream.concat(Stream.of(joiner), members().stream()).map(node -> node.member).toList();
    joiner.supervisor = supervisors.submit(() -> supervise(joiner, true));
  }

  /** Creates a server with new addresses, but does not start it. */
  Node create() {
    return create(freeEndpoint().toString(), freeEndpoint().toString());
  }

  synchronized Node create(String clientAddress, String peerAddress) {
    Node node = new Node(Member.of("n" + (nodes.size() + 1), clientAddress, peerAddress));
    crashes.put(node.id, new Semaphore(0));
    nodes.put(node.id, node);
    return node;
  }

  /** Returns the servers that are not retired. */
  List<Node> existing() {
    return nodes.values().stream().filter(node -> !node.isRetired).toList();
  }

  /** Returns the members of the committed configuration, except one that has lost its disk. */
  List<Node> members() {
    Members members = invariants.committedMembers();
    return existing().stream().filter(node -> members.current().contains(node.id)).toList();
  }

  /** Returns the state of each server, one per line. */
  String describe() {
    return nodes.values().stream().map(RaftState::describe).collect(Collectors.joining("\n"));
  }

  /** Returns whether a leader waits for a new server to catch up. */
  boolean isStaging() {
    return leaders().stream()
        .map(Node::running)
        .anyMatch(raft -> raft != null && RaftState.isStaging(raft));
  }

  /** Returns whether a membership change is in any of its phases. */
  boolean isChanging() {
    return isStaging() || invariants.isChanging();
  }

  /** Returns whether the other servers are a quorum of every configuration in force. */
  boolean hasQuorumWithout(Node absent) {
    return invariants.inForce().stream()
        .allMatch(each -> each.isQuorum(id -> !id.equals(absent.id) && !nodes.get(id).isRetired));
  }

  List<Node> leaders() {
    return nodes.values().stream().filter(Node::isLeader).toList();
  }

  /** Returns a random minimal superset that is a quorum of every configuration in force. */
  Set<String> quorumWith(Set<String> chosen) {
    return quorumWith(chosen, Set.of());
  }

  /** Returns such a quorum that has one of the avoided servers only if it needs that server. */
  Set<String> quorumWith(Set<String> chosen, Set<String> avoided) {
    List<Members> inForce = invariants.inForce();
    List<String> ids = new ArrayList<>(existing().stream().map(node -> node.id).toList());
    Collections.shuffle(ids, random);
    if (random.nextBoolean()) {
      // Leaders are dropped last, because an election repairs whatever is wrong with one.
      leaders().stream().map(node -> node.id).filter(ids::remove).forEach(ids::add);
    }
    avoided.stream().filter(ids::remove).forEach(id -> ids.add(0, id));
    Set<String> quorum = new TreeSet<>(ids);
    for (String id : ids) {
      quorum.remove(id);
      if (chosen.contains(id)
          || !inForce.stream().allMatch(each -> each.isQuorum(quorum::contains))) {
        quorum.add(id);
      }
    }
    return quorum;
  }

  List<Node> running() {
    return nodes.values().stream().filter(node -> node.running() != null).toList();
  }

  /** Cuts the power of a running server, which then restarts. Does not block. */
  void crash(Node node) {
    synchronized (node) {
      if (node.server == null || node.hasCrashed) {
        return;
      }
      node.hasCrashed = true;
    }
    trace.add(node.id, "crashes");
    trace.count(State.CRASH);
    trace.countIf(node.isInstalling, State.CRASH_DURING_AN_INSTALL);
    crashes.get(node.id).release();
  }

  /** Stops a server permanently, and waits until its ports are free. */
  void retire(Node node) {
    node.isRetired = true;
    trace.await(node + " has stopped", node.supervisor::isDone);
  }

  private void supervise(Node node, boolean joins) {
    try {
      while (!isClosed && !node.isRetired) {
        node.server = start(node, joins);
        try {
          while (!crashes.get(node.id).tryAcquire(50, TimeUnit.MILLISECONDS)) {
            if (isClosed || node.isRetired) {
              crash(node);
            }
          }
        } finally {
          kill(node.id);
          node.server = null;
        }
        if (node.raft.getInfo().getLifeCycleState() != LifeCycle.State.CLOSED) {
          trace.fail(node.id + " has stopped while Ratis still uses its files", null);
        }
        loseUnsyncedData(node);
      }
    } catch (IOException | RuntimeException | InterruptedException e) {
      if (!isClosed) {
        trace.fail(node.id + " does not start or stop", e);
      }
      node.isRetired = true;
    }
  }

  private KvServer start(Node node, boolean joins) throws IOException {
    Engine engine = random.nextInt(3) == 0 ? Engine.ROCKSDB : Engine.MEMORY;
    trace.count(engine == Engine.MEMORY ? State.START_IN_MEMORY : State.START_ON_ROCKSDB);
    trace.add(node.id, "starts on " + engine);
    node.raft = null;
    node.installed = Lineage.ROOT;
    node.isInstalling = false;
    node.installer = null;
    node.disk = Node.Disk.HEALTHY;
    node.mayHalt = false;
    node.hasCrashed = false;
    return start(
        ServerConfig.builder(NAME, node.id, node.servers, directory.resolve(node.id))
            .joins(joins)
            .electionTimeout(ELECTION_TIMEOUT)
            .storage(new StorageConfig(engine, 1 << 20))
            .snapshots(new SnapshotPolicy(1 << 10, 1 + random.nextInt(5)))
            .build());
  }

  @Override
  protected boolean connects(String sender, String receiver) {
    return scheduler.connects(sender, receiver);
  }

  /**
   * Only an injected failure or a committed removal justifies a halt. Some supervisors restart even
   * a removed server.
   */
  @Override
  protected void onHalt(String id, Fatal.Reason reason, String message, Throwable cause) {
    Node node = nodes.get(id);
    if (node.hasCrashed || isClosed) {
      return;
    }
    if (node.mayHalt && reason != Fatal.Reason.REMOVED) {
      trace.add(node.id, "halts with " + reason);
      crash(node);
      return;
    }
    if (reason != Fatal.Reason.REMOVED) {
      trace.fail(node.id + " halts with " + reason + ": " + message, cause);
    } else if (!invariants.isRemoved(node.id)) {
      trace.fail(
          node.id + " exits before its removal is committed: " + invariants.inForce(), cause);
    }
    trace.add(node.id, "exits");
    // A server whose start has not returned cannot crash. Its supervisor stops it once retired.
    if (node.server != null && random.nextInt(8) == 0) {
      trace.count(State.REMOVED_SERVER_RESTARTED);
    } else {
      node.isRetired = true;
    }
    crash(node);
  }

  /**
   * Reverts a vote whose rename was not synced. The log needs nothing: its unsynced entries were
   * still in Ratis's buffer.
   */
  private void loseUnsyncedData(Node node) throws IOException {
    RaftStorageMetadata vote = node.syncedVote;
    boolean isVoteLost = !vote.equals(node.writtenVote) && vote.getTerm() > 0;
    trace.countIf(isVoteLost || node.unsynced != null, State.CRASH_WITH_UNSYNCED_DATA);
    if (isVoteLost) {
      Files.writeString(
          node.raft.getRaftStorage().getStorageDir().getCurrentDir().toPath().resolve("raft-meta"),
          "term=" + vote.getTerm() + "\nvotedFor=" + vote.getVotedFor() + "\n");
      node.writtenVote = vote;
    }
    node.unsynced = null;
    node.truncations.clear();
  }

  @Override
  public void close() {
    isClosed = true;
    scheduler.heal();
    nodes.values().forEach(this::crash);
    supervisors.shutdown();
    trace.await(
        "only joiners that wait for a leader remain",
        () -> nodes.values().stream().allMatch(node -> node.server == null));
    supervisors.shutdownNow();
    trace.await("all servers have stopped", supervisors::isTerminated);
  }
}
