package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.ratis.server.election.Standing;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;

/**
 * Checks that a cluster recovers without help, from whatever state the faults have left. A method
 * returns early once the trace has a violation. Not thread-safe.
 */
final class Liveness {
  /** Ends a wait that {@link Ticks} cannot judge, such as for a server that hangs. */
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** At least 15 s. The longest timer that a recovery may need, that of a join, has 10 s. */
  private static final int STALL_TICKS = 30;

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

  private final Cluster cluster;
  private final Clients clients;
  private final Trace trace;

  /** The servers that can communicate; empty for all. */
  private Set<String> quorum = Set.of();

  /** The servers with a failing disk. They stay connected, but the quorum must not need them. */
  private Set<String> faulty = Set.of();

  Liveness(Cluster cluster, Clients clients, Trace trace) {
    this.cluster = cluster;
    this.clients = clients;
    this.trace = trace;
  }

  /**
   * A minimal quorum works despite the lasting faults, which then end.
   *
   * @param chosen servers that the quorum includes
   * @param failing servers with a failing disk. All others outside the quorum are silent
   */
  void checkQuorum(Set<String> chosen, Set<String> failing) throws IOException {
    faulty = failing;
    quorum = cluster.quorumWith(chosen, faulty);
    trace.add("all", "freeze with the quorum " + quorum);
    trace.count(State.FREEZE);
    trace.countIf(cluster.invariants.isChanging(), State.FREEZE_DURING_A_MEMBERSHIP_CHANGE);
    await(
        "the quorum elects no leader" + (faulty.isEmpty() ? "" : " beside a failing disk"),
        () -> connected().stream().anyMatch(Node::isLeader));
    await(
        "the quorum has no ready leader", () -> connected().stream().anyMatch(Node::isReadyLeader));
    connect();
    awaitSuccess("the quorum commits no write", clients::write);
    awaitSuccess("the quorum serves no read", clients::readAll);
    awaitMembers();
    endLastingFaults();
  }

  private void endLastingFaults() {
    faulty = Set.of();
    cluster.lasting.end();
  }

  /** With all links healed, every member catches up, and every removed server stops. */
  void checkAll(Administrator administrator) throws IOException {
    trace.add("all", "heal");
    quorum = Set.of();
    await("a server that is being added does not catch up", () -> !cluster.isStaging());
    await(
        "a membership change does not complete",
        () -> administrator.isIdle() && !cluster.invariants.isChanging());
    awaitMembers();
    for (Node node : cluster.existing()) {
      if (cluster.invariants.isRemoved(node.id)) {
        await(
            "the removed server " + node + " does not stop",
            () -> node.isRetired || node.hasCrashed || !knowsAMember(node));
      } else {
        await(
            node + " does not start",
            () -> node.isRetired || node.running() != null || !knowsAMember(node));
      }
    }
  }

  /**
   * Returns false if all servers that a server could ask for the leader have been removed. A
   * joining server may ask only those of its setting.
   */
  private boolean knowsAMember(Node node) {
    return cluster.members().stream()
        .anyMatch(each ->
            node.servers.contains(each.member) || runs(node, raft -> hasLearned(raft, each)));
  }

  private static boolean hasLearned(RaftServer.Division raft, Node member) {
    return Standing.of(raft) != Standing.JOINING
        && Observer.members(raft.getRaftConf()).lists(member.id);
  }

  private void awaitMembers() throws IOException {
    long index = cluster.invariants.lastCommitted().getIndex();
    for (Node node : connected()) {
      awaitMember(node, "does not catch up", raft -> raft.getInfo().getLastAppliedIndex() >= index);
      awaitMember(node, "has no running election timer", RaftState::canReplaceLeader);
    }
  }

  private void awaitMember(Node node, String failure, Predicate<RaftServer.Division> goal)
      throws IOException {
    await(
        "the member " + node + " " + failure,
        () -> !cluster.members().contains(node) || runs(node, goal));
  }

  private static boolean runs(Node node, Predicate<RaftServer.Division> condition) {
    RaftServer.Division raft = node.running();
    return raft != null && condition.test(raft);
  }

  private void connect() {
    if (trace.violation() == null) {
      clients.connect(connected(), CALL_TIMEOUT);
    }
  }

  private void awaitSuccess(String failure, Supplier<CompletableFuture<?>> call)
      throws IOException {
    AtomicReference<CompletableFuture<?>> last = new AtomicReference<>(call.get());
    await(
        failure,
        () -> {
          if (last.get().isCompletedExceptionally()) {
            trace.add("client", "fails: " + last.get().handle((result, e) -> e).join());
            connect();
            last.set(call.get());
          }
          return last.get().isDone() && !last.get().isCompletedExceptionally();
        });
  }

  /** Waits for a goal. A new leader restarts the count of ticks, up to twice the limit in all. */
  private void await(String failure, BooleanSupplier goal) throws IOException {
    Ticks clock = new Ticks(cluster.directory);
    long startNanos = System.nanoTime();
    long term = 0;
    int ticks = 0;
    int limit = STALL_TICKS;
    for (heal(); trace.violation() == null && !goal.getAsBoolean(); heal()) {
      long latest = cluster.invariants.latestLeaderTerm();
      limit = latest == term ? limit : STALL_TICKS + Math.min(ticks, STALL_TICKS);
      term = latest;
      // A joining server cannot start without a leader.
      List<Node> started = connected().stream().filter(node -> node.ticks.get() > 0).toList();
      if (clock.poll(started) && !started.isEmpty() && ++ticks == limit) {
        fail("stall: " + failure + " in " + ticks + " ticks");
      } else if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        fail("timed out after " + ticks + " ticks: " + failure);
      }
    }
  }

  /**
   * Connects the quorum. A change in progress can bring a configuration that needs more servers.
   */
  private void heal() {
    // A server that has restarted with a healthy disk could lead, so it is silenced like the
    // others.
    if (faulty.stream().allMatch(id -> cluster.nodes.get(id).disk == Node.Disk.HEALTHY)) {
      faulty = Set.of();
    }
    if (!quorum.isEmpty()) {
      quorum = cluster.quorumWith(quorum, faulty);
    }
    if (!Collections.disjoint(quorum, faulty)) {
      trace.add("all", "need the disk of " + faulty + ", which recovers");
      endLastingFaults();
    }
    Set<String> reachable = new HashSet<>(quorum);
    reachable.addAll(faulty);
    cluster.scheduler.healOnly(reachable);
  }

  private List<Node> connected() {
    return cluster.existing().stream()
        .filter(node -> quorum.isEmpty() || quorum.contains(node.id))
        .toList();
  }

  private void fail(String what) {
    Trace.printThreads();
    trace.fail(
        "%s\nconnected: %s, committed: %s\n%s"
            .formatted(
                what, connected(), cluster.invariants.committedMembers(), cluster.describe()),
        null);
  }
}
