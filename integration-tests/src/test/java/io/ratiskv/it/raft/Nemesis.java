package io.ratiskv.it.raft;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.server.KvServer;
import io.ratiskv.service.readindex.ReadIndex;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.core.EntryListener;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;

/**
 * Chooses faults at random. No choice aims at a known bug: each episode combines delays, a state of
 * the network, and actions, some of which run while a thread is delayed.
 */
final class Nemesis implements Scheduler.Faults, AutoCloseable {
  /** After how long a site counts as rare, in an episode without other faults. */
  private static final int RARE_MILLIS = 1_000;

  private final Cluster cluster;
  private final Scheduler scheduler;
  private final Trace trace;
  private final Random random;

  /** Actions block while a delayed thread holds a server's lock. */
  private final ExecutorService actions = Executors.newFixedThreadPool(8);

  /** The actions on one server, each as often as it should be chosen. */
  private final List<Consumer<Node>> menu =
      List.of(
          this::elect,
          this::elect,
          node -> elect(otherThan(node)),
          node -> elect(otherThan(node)),
          this::disconnect,
          this::disconnect,
          this::disconnect,
          this::append,
          this::isolate,
          this::mayCrash);

  /** The last committed entry when the episode began. A cluster without progress shows little. */
  private TermIndex committedBefore = Lineage.ROOT;

  /** Whether this episode has no delays and few faults, so that the cluster makes progress. */
  private boolean isCalm;

  /** How many entries a leader appends at once in this episode. */
  private volatile int maxBurst = 1;

  private final Administrator administrator;

  /** Whether the last fault has happened. Later ones could repair what it has broken. */
  private volatile boolean isDone;

  Nemesis(Cluster cluster, Administrator administrator, Trace trace, long seed) {
    this.cluster = cluster;
    this.administrator = administrator;
    this.scheduler = cluster.scheduler;
    this.trace = trace;
    this.random = new Random(seed);
    scheduler.faults = this;
  }

  boolean isDone() {
    return isDone;
  }

  @Override
  public void meanwhile(Node node) {
    if (random.nextInt(3) > 0) {
      run(pick(menu), node);
    }
  }

  @Override
  public void struck() {
    if (random.nextInt(scheduler.island.isEmpty() ? 4 : 1) == 0) {
      isDone = true;
      scheduler.calm();
    }
  }

  /** Changes the members, with no faults but those that strike at a site. */
  void beginChange() {
    scheduler.heal();
    scheduler.rareMillis = RARE_MILLIS;
    isCalm = true;
    administrator.changeMembers();
  }

  /**
   * Leaves only a minimal quorum connected, in which every message matters. The first fault that
   * strikes at a site is the last.
   */
  void beginLastEpisode() {
    Set<String> quorum = cluster.quorumWith(Set.of());
    trace.add("all", "are cut off except " + quorum);
    scheduler.healOnly(quorum);
    scheduler.rareMillis = RARE_MILLIS;
    isCalm = true;
    List<Node> followers =
        quorum.stream().map(cluster.nodes::get).filter(node -> !node.isLeader()).toList();
    if (!followers.isEmpty()) {
      run(this::elect, pick(followers));
    }
  }

  /** Replaces the delays and the state of the network. */
  void beginEpisode() {
    scheduler.held.clear();
    TermIndex committed = cluster.invariants.lastCommitted();
    boolean isStuck = committed.equals(committedBefore);
    committedBefore = committed;
    if (isStuck || random.nextInt(3) > 0) {
      scheduler.cut.clear();
    }
    maxBurst = pick(List.of(1, 3, 16));
    isCalm = random.nextInt(3) == 0;
    scheduler.lossChance = isCalm ? 0 : pick(List.of(0.0, 0.01, 0.05));
    scheduler.delayEveryMillis = isCalm ? 0 : pick(List.of(5_000, 15_000, 40_000));
    scheduler.rareMillis = pick(List.of(0, 0, 3 * RARE_MILLIS));
    if (!isCalm && random.nextInt(3) == 0) {
      Node from = anyServer();
      scheduler.held.add(from.id + ">" + otherThan(from).id);
    }
    trace.add(
        "all", "holds " + scheduler.held + ", cuts " + scheduler.cut + (isCalm ? ", calm" : ""));
    if (random.nextInt(3) == 0) {
      cluster.leaders().stream().findAny().ifPresent(leader -> run(this::depose, leader));
    }
  }

  /** Often ends the faults while a membership change is incomplete, with or without crashes. */
  void endEpisode() {
    boolean isJoint = cluster.invariants.isChanging();
    if ((isJoint || cluster.isStaging()) && random.nextInt(3) > 0) {
      isDone = true;
      active().stream().filter(node -> isJoint && random.nextInt(3) == 0).forEach(this::crash);
    }
  }

  /** Starts some actions, or none. Call it about every 25 ms. */
  void step() {
    int choice = random.nextInt(100);
    if (choice < 20) {
      run(this::append, anyServer());
    } else if (choice < 50) {
      cluster.leaders().forEach(leader -> run(this::read, leader));
    } else if (choice < 53) {
      administrator.changeMembers();
    } else if (choice < 58 && !isCalm) {
      run(pick(menu), anyServer());
    }
  }

  private void run(Consumer<Node> action, Node node) {
    try {
      actions.execute(() -> {
        try {
          if (!isDone) {
            action.accept(node);
          }
        } catch (IllegalStateException e) {
          trace.add(node.id, "has stopped before an action: " + e);
        }
      });
    } catch (RejectedExecutionException e) {
      // The faults have ended.
    }
  }

  /** Makes a follower a candidate without a pre-vote, as a leadership transfer does. */
  private void elect(Node node) {
    RaftServer.Division raft = node.running();
    if (raft == null
        || !raft.getInfo().isFollower()
        || !new RatisRaft(raft, AddressBook.STORED).isMember()) {
      return;
    }
    RaftPeerId leader = raft.getInfo().getLeaderId();
    TermIndex last = node.lastEntry();
    try {
      raft.getRaftServer()
          .startLeaderElection(
              StartLeaderElectionRequestProto.newBuilder()
                  .setServerRequest(
                      RaftRpcRequestProto.newBuilder()
                          .setRequestorId((leader == null ? raft.getId() : leader).toByteString())
                          .setReplyId(raft.getId().toByteString())
                          .setRaftGroupId(
                              ProtoUtils.toRaftGroupIdProtoBuilder(
                                  raft.getMemberId().getGroupId())))
                  .setLeaderLastEntry(last.toProto())
                  .build());
    } catch (IOException e) {
      trace.add(node.id, "starts no election: " + e);
    }
  }

  /** Appends empty entries on every server that considers itself the leader. */
  private void append(Node any) {
    cluster.leaders().forEach(leader -> append(leader, 1 + random.nextInt(maxBurst)));
  }

  private void append(Node leader, int count) {
    RaftServer.Division division = leader.running();
    if (division != null) {
      RatisRaft raft = new RatisRaft(division, AddressBook.STORED);
      LogEntry empty = LogEntry.newBuilder().setFeatureLevel(raft.state().featureLevel()).build();
      for (int i = 0; i < count; i++) {
        var _ = raft.submit(new EntryMessage(empty, EntryListener.NONE));
      }
    }
  }

  /** Partitions a leader, which may keep appending, while another server starts an election. */
  private void depose(Node leader) {
    isolate(leader);
    append(leader, random.nextInt(4) == 0 ? 0 : random.nextInt(60));
    elect(otherThan(leader));
  }

  /** Checks the leadership as for a linearizable read. The {@link Observer} sees the result. */
  private void read(Node node) {
    KvServer server = node.server;
    if (server != null) {
      ReadIndex reads = (ReadIndex) Probes.field(Probes.field(server, "service"), "readIndex");
      reads.begin(index -> {});
      reads.beginWithFastestQuorum(index -> {});
    }
  }

  private void disconnect(Node node) {
    scheduler.disconnect(node);
  }

  /** Partitions a server in both directions or in one. Replaces any earlier partition. */
  @Override
  public void isolate(Node node) {
    int directions = random.nextInt(6);
    scheduler.cut.clear();
    for (String other : cluster.nodes.keySet()) {
      if (directions != 0) {
        scheduler.cut.add(node.id + ">" + other);
      }
      if (directions != 1) {
        scheduler.cut.add(other + ">" + node.id);
      }
    }
    trace.add(node.id, "is cut off" + (directions < 2 ? " in one direction" : ""));
  }

  @Override
  public void crash(Node node) {
    cluster.crash(node);
  }

  /** May crash a server, the more likely the fewer members are down. */
  private void mayCrash(Node node) {
    long down = cluster.members().stream().filter(each -> each.running() == null).count();
    if (down < pick(List.of(0, 1, 1, 2))) {
      crash(node);
    }
  }

  /** Returns the servers that have taken part in a term. */
  private List<Node> active() {
    List<Node> members = cluster.members();
    return cluster.existing().stream()
        .filter(node -> node.writtenVote.getTerm() > 0 || members.contains(node))
        .toList();
  }

  private Node anyServer() {
    return pick(active());
  }

  /** Returns another server, or the only one. */
  private Node otherThan(Node one) {
    List<Node> others = active().stream().filter(node -> node != one).toList();
    return others.isEmpty() ? one : pick(others);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Waits for the actions that have started. Leaves the links as they are. */
  @Override
  public void close() {
    isDone = true;
    scheduler.calm();
    actions.shutdown();
    trace.await("the actions have ended", actions::isTerminated);
  }
}
