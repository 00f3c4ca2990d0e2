package io.ratiskv.it.raft;

import io.ratiskv.it.raft.Node.Disk;
import io.ratiskv.it.raft.Probes.Call;
import io.ratiskv.it.raft.Trace.State;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The faults that continue while a quorum has to make progress: a site that stays slow, a disk that
 * hangs or is full, and a joining server that cannot load its data. Thread-safe.
 */
final class LastingFaults {
  /** Counts each received byte this often, so that a few chunks cross all thresholds. */
  private static final long SCALE = 512;

  /** A point and its delay in election timeouts. Ten allow a step-down and a new election. */
  private record Slow(Point point, int timeouts) {}

  /** Each as often as it should be chosen. Raft cannot elect a leader if votes stay this slow. */
  private static final List<Slow> SITES =
      List.of(
          new Slow(Point.WRITE_BACK, 10),
          new Slow(Point.WRITE_BACK, 10),
          new Slow(Point.WRITE_BACK, 10),
          new Slow(Point.VERIFY_SNAPSHOT, 10),
          new Slow(Point.SYNC_SNAPSHOT, 4),
          new Slow(Point.LOAD, 5));

  private record DiskFault(Node node, Disk state, BooleanSupplier isDue) {}

  private final Cluster cluster;
  private final Trace trace;
  private final Random random;
  private volatile @Nullable Slow slow;

  /** Guarded by this. */
  private @Nullable DiskFault pending;

  LastingFaults(Cluster cluster, Trace trace, long seed) {
    this.cluster = cluster;
    this.trace = trace;
    this.random = new Random(seed);
  }

  /** Makes a random site slow on all servers. */
  void slowDown() {
    Slow site = SITES.get(random.nextInt(SITES.size()));
    trace.add("all", "stay slow at " + site.point());
    slow = site;
  }

  /** Makes a server's disk fail from the first sync of its log at which a condition holds. */
  synchronized void failDisk(Node node, Disk state, BooleanSupplier isDue) {
    pending = new DiskFault(node, state, isDue);
  }

  synchronized boolean isDiskFaultPending() {
    return pending != null;
  }

  /** Repairs the slow site and all disks. A server with a full disk is restarted. */
  synchronized void end() {
    slow = null;
    pending = null;
    for (Node node : cluster.nodes.values()) {
      if (node.disk == Disk.FULL) {
        cluster.crash(node);
      } else {
        node.disk = Disk.HEALTHY;
      }
    }
  }

  private static void scaleIfReceived(Call call) {
    if (!Probes.field(call.target, "file").toString().endsWith(".partial")) {
      call.arguments[0] = SCALE * (Long) call.arguments[0];
    }
  }

  /** Delays or fails a call, on its thread. */
  void before(Call call, Node node) throws IOException {
    switch (call.point) {
      case COUNT_CHUNK -> scaleIfReceived(call);
      case SYNC_LOG -> mayFailDisk(node);
      case SYNC_SNAPSHOT -> mayFailFirstLoad(node);
      default -> {}
    }
    Slow site = slow;
    if (site != null && site.point() == call.point) {
      trace.count(State.SLOW_SITE);
      trace.add(node.id, "is slow at " + call.point);
      Scheduler.pause(millis(site.timeouts()), () -> slow != null, node);
    }
    if (call.point.kind == Point.Kind.DISK) {
      Scheduler.pause(Long.MAX_VALUE, () -> node.disk == Disk.HUNG, node);
      if (node.disk == Disk.FULL) {
        throw new IOException("No space left on the device of " + node);
      }
    }
  }

  private synchronized void mayFailDisk(Node node) {
    DiskFault fault = pending;
    if (fault == null
        || fault.node() != node
        || node.running() == null
        || !fault.isDue().getAsBoolean()) {
      return;
    }
    pending = null;
    boolean hangs = fault.state() == Disk.HUNG;
    trace.add(node.id, hangs ? "has a hung disk" : "has a full disk");
    trace.count(hangs ? State.HUNG_DISK : State.FULL_DISK);
    trace.countIf(
        hangs && node.isLeader() && cluster.isChanging(), State.HUNG_LEADER_DURING_A_CHANGE);
    if (!hangs) {
      node.mayHalt = true;
    }
    node.disk = fault.state();
  }

  /** May fail a joining server's first load, after enough time for a leader to add that server. */
  private void mayFailFirstLoad(Node node) throws IOException {
    var raft = node.running();
    if (raft == null
        || raft.getInfo().getLastAppliedIndex() >= 0
        || !Thread.currentThread().getName().endsWith("StateMachineUpdater")
        || isListed(node)
        || random.nextInt(4) > 0) {
      return;
    }
    Scheduler.pause(millis(3), () -> true, node);
    if (isListed(node)) {
      trace.fail(node + " is a voter before it has loaded any data", null);
    }
    trace.count(State.FAILED_FIRST_LOAD);
    trace.add(node.id, "cannot load its first snapshot");
    node.mayHalt = true;
    throw new IOException(node + " cannot load its first snapshot");
  }

  private boolean isListed(Node node) {
    return cluster.invariants.inForce().stream().anyMatch(each -> each.lists(node.id));
  }

  private static long millis(int electionTimeouts) {
    return electionTimeouts * Cluster.ELECTION_TIMEOUT.toMillis();
  }
}
