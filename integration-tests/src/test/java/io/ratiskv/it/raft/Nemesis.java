package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Invariants.Members;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.service.KvServer;
import io.ratiskv.service.config.RatisMapping;
import io.ratiskv.service.readindex.ReadIndex;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.core.EntryListener;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Chooses faults at random. No choice aims at a known bug: each episode combines delays, a state of
 * the network, and actions, some of which run while a thread is delayed.
 */
final class Nemesis implements AutoCloseable {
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
          this::crash);

  /** The last committed entry when the episode began. A cluster without progress shows little. */
  private TermIndex committedBefore = Lineage.ROOT;

  /** Whether this episode has no faults but a partition, so that the cluster makes progress. */
  private boolean isCalm;

  /** How many entries a leader appends at once in this episode. */
  private volatile int maxBurst = 1;

  /** A server that is not a member yet. Written only under this lock. */
  private volatile @Nullable Node joiner;

  Nemesis(Cluster cluster, Trace trace, long seed) {
    this.cluster = cluster;
    this.scheduler = cluster.scheduler;
    this.trace = trace;
    this.random = new Random(seed);
    scheduler.meanwhile =
        node -> {
          if (random.nextInt(3) > 0) {
            run(pick(menu), node);
          }
        };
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
    if (!isCalm && random.nextInt(3) == 0) {
      Node from = anyServer();
      scheduler.held.add(from.id + ">" + otherThan(from).id);
    }
    trace.add(
        "all", "holds " + scheduler.held + ", cuts " + scheduler.cut + (isCalm ? ", calm" : ""));
    if (random.nextInt(3) == 0) {
      leaders().stream().findAny().ifPresent(leader -> run(this::depose, leader));
    }
  }

  /** Starts some actions, or none. Call it about every 25 ms. */
  void step() {
    int choice = random.nextInt(100);
    if (choice < 20) {
      run(this::append, anyServer());
    } else if (choice < 50) {
      leaders().forEach(leader -> run(this::read, leader));
    } else if (choice < 53) {
      run(this::changeMembers, anyServer());
    } else if (choice < 58 && !isCalm) {
      run(pick(menu), anyServer());
    }
  }

  private void run(Consumer<Node> action, Node node) {
    if (!actions.isShutdown()) {
      actions.execute(
          () -> {
            try {
              action.accept(node);
            } catch (IllegalStateException e) {
              trace.add(node.id, "has stopped before an action: " + e);
            }
          });
    }
  }

  /** Makes a follower a candidate without a pre-vote, as a leadership transfer does. */
  private void elect(Node node) {
    RaftServer.Division raft = node.running();
    if (raft == null || !raft.getInfo().isFollower() || !new RatisRaft(raft).isMember()) {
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
    leaders().forEach(leader -> append(leader, 1 + random.nextInt(maxBurst)));
  }

  private void append(Node leader, int count) {
    RaftServer.Division division = leader.running();
    if (division != null) {
      RatisRaft raft = new RatisRaft(division);
      LogEntry empty = LogEntry.newBuilder().setFeatureLevel(raft.state().featureLevel()).build();
      for (int i = 0; i < count; i++) {
        var unused = raft.submit(new EntryMessage(empty, EntryListener.NONE));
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
      ((ReadIndex) Probes.field(Probes.field(server, "service"), "readIndex")).begin(index -> {});
    }
  }

  private void disconnect(Node node) {
    scheduler.disconnect(node);
  }

  /** Partitions a server in both directions or in one. Replaces any earlier partition. */
  private void isolate(Node node) {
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

  /** May crash a server, the more likely the fewer are down. */
  private void crash(Node node) {
    if (cluster.nodes.values().stream()
            .filter(each -> !each.isRetired && each != joiner && each.running() == null)
            .count()
        < pick(List.of(0, 1, 1, 2))) {
      cluster.crash(node);
    }
  }

  /** Adds, removes or replaces a member. A removed server keeps running for a while. */
  private synchronized void changeMembers(Node victim) {
    Members members = cluster.invariants.committedMembers();
    if (joiner == null || joiner.isRetired || members.current().contains(joiner.id)) {
      joiner = cluster.startJoiner();
    }
    if (!members.old().isEmpty()) {
      return;
    }
    for (Node node : cluster.nodes.values()) {
      if (node != joiner
          && node.mayBeRemoved
          && !members.current().contains(node.id)
          && random.nextBoolean()) {
        node.isRetired = true;
        cluster.crash(node);
      }
    }
    for (Node leader : leaders()) {
      RatisRaft raft = new RatisRaft(leader.raft);
      List<Peer> from = raft.members();
      List<Peer> to = new ArrayList<>(from);
      if (from.size() < 5 && joiner.running() != null && random.nextInt(4) > 0) {
        to.add(RatisMapping.peer(joiner.member));
      }
      if (to.size() > 3 && victim != joiner && victim != leader && random.nextInt(3) > 0) {
        victim.mayBeRemoved |= to.removeIf(peer -> peer.id().equals(victim.id));
      }
      if (!to.equals(from) && to.stream().distinct().count() == to.size()) {
        trace.add(leader.id, "is asked for the members " + to.stream().map(Peer::id).toList());
        var unused = raft.change(from, to).thenRun(() -> trace.count(State.MEMBERSHIP_CHANGE));
      }
    }
  }

  private List<Node> leaders() {
    return cluster.nodes.values().stream()
        .filter(
            node -> {
              RaftServer.Division raft = node.running();
              return raft != null && raft.getInfo().isLeader();
            })
        .toList();
  }

  private Node anyServer() {
    return pick(cluster.nodes.values().stream().filter(this::isActive).toList());
  }

  private Node otherThan(Node one) {
    return pick(
        cluster.nodes.values().stream().filter(node -> node != one && isActive(node)).toList());
  }

  /** Returns false for a retired server, and for one that no leader has contacted yet. */
  private boolean isActive(Node node) {
    return !node.isRetired && (node.writtenVote.getTerm() > 0 || node != joiner);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Ends all faults, and waits for the actions that have started. */
  @Override
  public void close() {
    scheduler.heal();
    actions.shutdown();
    trace.await("the actions have ended", actions::isTerminated);
    scheduler.heal();
  }
}
