package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Invariants.Members;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.service.KvServer;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.statemachine.Fatal;
import io.ratiskv.statemachine.SnapshotPolicy;
import io.ratiskv.statemachine.StorageConfig;
import io.ratiskv.statemachine.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.LifeCycle;

/** Complete servers in this JVM, each with a thread that restarts it after a crash. Thread-safe. */
final class Cluster implements AutoCloseable {
  static final Duration ELECTION_TIMEOUT = Duration.ofMillis(200);

  final Map<String, Node> nodes = new ConcurrentSkipListMap<>();
  final Invariants invariants = new Invariants();
  final Scheduler scheduler;

  private final Map<String, Semaphore> crashes = new ConcurrentSkipListMap<>();
  private final ExecutorService supervisors = Executors.newCachedThreadPool();
  private final Path directory;
  private final Trace trace;
  private final Random random;
  private volatile boolean isClosed;

  Cluster(Path directory, Trace trace, long seed) {
    this.directory = directory;
    this.trace = trace;
    this.random = new Random(seed);
    this.scheduler = new Scheduler(nodes, new Observer(invariants, nodes, trace), trace, seed);
  }

  /** Starts the founding members, and returns when they have committed an entry. */
  void start(int size) {
    for (int i = 0; i < size; i++) {
      create();
    }
    List<Member> members = nodes.values().stream().map(node -> node.member).toList();
    nodes.values().forEach(node -> supervisors.execute(() -> supervise(node, members, false)));
    trace.await(
        "the cluster has started",
        () ->
            trace.violation() != null
                || (running().size() == size && invariants.committedMembers() != null));
  }

  /** Starts a server that waits to be added. */
  synchronized Node startJoiner() {
    Node joiner = create();
    List<Member> members = new ArrayList<>(List.of(joiner.member));
    invariants.committedMembers().current().forEach(id -> members.add(nodes.get(id).member));
    supervisors.execute(() -> supervise(joiner, members, true));
    return joiner;
  }

  private Node create() {
    Node node = new Node("n" + (nodes.size() + 1));
    crashes.put(node.id, new Semaphore(0));
    nodes.put(node.id, node);
    return node;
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

  private void supervise(Node node, List<Member> members, boolean joins) {
    try {
      while (!isClosed && !node.isRetired) {
        KvServer server = start(node, members, joins);
        node.server = server;
        try {
          while (!crashes.get(node.id).tryAcquire(50, TimeUnit.MILLISECONDS)) {
            if (isClosed || !node.raft.getInfo().isAlive()) {
              exited(node);
            }
          }
        } finally {
          server.kill();
          node.server = null;
        }
        if (node.raft.getInfo().getLifeCycleState() != LifeCycle.State.CLOSED) {
          trace.fail(node.id + " has stopped while Ratis still uses its files", null);
        }
        loseUnsyncedData(node);
      }
    } catch (IOException | RuntimeException | InterruptedException e) {
      if (!isClosed && isMember(node)) {
        trace.fail(node.id + " does not start or stop", e);
      }
      node.isRetired = true;
    }
  }

  private KvServer start(Node node, List<Member> members, boolean joins) throws IOException {
    Engine engine = random.nextInt(3) == 0 ? Engine.ROCKSDB : Engine.MEMORY;
    trace.count(engine == Engine.MEMORY ? State.START_IN_MEMORY : State.START_ON_ROCKSDB);
    trace.add(node.id, "starts on " + engine);
    node.raft = null;
    node.installed = Lineage.ROOT;
    node.isInstalling = false;
    node.hasCrashed = false;
    return KvServer.start(
        ServerConfig.builder("raft", node.id, members, directory.resolve(node.id))
            .joins(joins)
            .electionTimeout(ELECTION_TIMEOUT)
            .storage(new StorageConfig(engine, 1 << 20))
            .snapshots(new SnapshotPolicy(1 << 10, 1 + random.nextInt(5)))
            .build(),
        (reason, message, cause) -> halted(node, reason, message, cause),
        peer -> scheduler.connects(peer, node.id));
  }

  /** Nothing here justifies a halt, except that Ratis stops a server that is being removed. */
  private void halted(Node node, Fatal.Reason reason, String message, Throwable cause) {
    if (!node.hasCrashed && !isClosed && !node.mayBeRemoved) {
      trace.fail(node.id + " halts with " + reason + ": " + message, cause);
    }
    crash(node);
  }

  private void exited(Node node) {
    halted(node, Fatal.Reason.DIVISION_CLOSED, "Ratis has stopped", null);
  }

  private boolean isMember(Node node) {
    Members members = invariants.committedMembers();
    return members == null || members.current().contains(node.id);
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
