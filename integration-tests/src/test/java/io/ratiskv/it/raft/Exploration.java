package io.ratiskv.it.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Runs one new cluster, and alternates between faults from a seed and checks that it recovers. */
final class Exploration {
  private static final int STEP_MILLIS = 25;
  private static final int MIN_FREEZES = 2;

  /** Enough entries for several snapshots. */
  private static final int OUTAGE_ENTRIES = 25;

  /** The numbers of founding members, which successive seeds take in turn. */
  private static final List<Integer> SIZES = List.of(3, 3, 1, 4, 2, 3, 5, 2);

  private final Cluster cluster;
  private final Administrator administrator;
  private final Clients clients;
  private final Trace trace;
  private final Random random;

  private Exploration(
      Cluster cluster, Administrator administrator, Clients clients, Trace trace, Random random) {
    this.cluster = cluster;
    this.administrator = administrator;
    this.clients = clients;
    this.trace = trace;
    this.random = random;
  }

  /** Returns with the first recovery after the given time, or once the trace has a violation. */
  static void run(long seed, Duration time, Path directory, Probes probes, Trace trace)
      throws IOException {
    long endNanos = System.nanoTime() + time.toNanos();
    Random random = new Random(seed);
    trace.begin(seed);
    try (Cluster cluster = new Cluster(directory, trace, random.nextLong())) {
      probes.report(cluster.scheduler);
      cluster.start(SIZES.get(Math.floorMod(seed, SIZES.size())));
      if (trace.violation() != null) {
        return;
      }
      try (Administrator administrator = new Administrator(cluster, trace, random.nextLong());
          Clients clients = new Clients(trace, random.nextLong())) {
        new Exploration(cluster, administrator, clients, trace, random).explore(endNanos);
      }
    } catch (RuntimeException e) {
      trace.fail("the exploration has failed: " + e, e);
    } finally {
      probes.report(null);
    }
  }

  private void explore(long endNanos) throws IOException {
    Liveness liveness = new Liveness(cluster, clients, trace);
    for (int freezes = 0;
        trace.violation() == null && (freezes < MIN_FREEZES || System.nanoTime() - endNanos < 0);
        freezes++) {
      injectFaults();
      if (random.nextInt(3) == 0) {
        cluster.lasting.slowDown();
      }
      liveness.checkQuorum(cluster.scheduler.island, Set.of());
      liveness.checkAll(administrator);
      checkLastingFault(liveness, freezes % 2 == 1);
    }

    clients.checkHistory();
  }

  /** Gives a lasting fault to a member of the recovered cluster, if it can spare one. */
  private void checkLastingFault(Liveness liveness, boolean isSlowSite) throws IOException {
    List<Node> spare = cluster.members().stream().filter(cluster::hasQuorumWithout).toList();
    if (spare.isEmpty() || trace.violation() != null) {
      return;
    }
    clients.connect(cluster.members(), Duration.ofSeconds(1));
    if (isSlowSite) {
      Node behind = pick(spare, false);
      leaveBehind(behind);
      cluster.lasting.slowDown();
      liveness.checkQuorum(Set.of(behind.id), Set.of());
    } else {
      Node failing = pick(spare, random.nextInt(8) > 0);
      boolean hasFailed = failDisk(failing);
      liveness.checkQuorum(Set.of(), hasFailed ? Set.of(failing.id) : Set.of());
    }
    liveness.checkAll(administrator);
  }

  /** Returns one of the servers, if possible one that leads or one that does not. */
  private Node pick(List<Node> servers, boolean leads) {
    List<Node> preferred = servers.stream().filter(node -> node.isLeader() == leads).toList();
    List<Node> choices = preferred.isEmpty() ? servers : preferred;
    return choices.get(random.nextInt(choices.size()));
  }

  /** Cuts off a server while the others compact their logs, so that it needs a snapshot. */
  private void leaveBehind(Node behind) {
    trace.add(behind.id, "has an outage");
    cluster.scheduler.healOnly(
        cluster.existing().stream()
            .filter(node -> node != behind)
            .map(node -> node.id)
            .collect(Collectors.toSet()));
    long index = cluster.invariants.lastCommitted().getIndex();
    writeUntil(
        clients::fill,
        () -> cluster.invariants.lastCommitted().getIndex() > index + OUTAGE_ENTRIES);
  }

  /** Hangs or fills a disk, mostly during a membership change. Returns whether that happened. */
  private boolean failDisk(Node node) {
    LastingFaults lasting = cluster.lasting;
    boolean changes = random.nextInt(8) > 0;
    Node.Disk state = random.nextInt(5) > 0 ? Node.Disk.HUNG : Node.Disk.FULL;
    lasting.failDisk(node, state, () -> !changes || cluster.isChanging());
    if (changes) {
      administrator.changeMembers();
    }
    writeUntil(clients::write, () -> !lasting.isDiskFaultPending());
    if (!lasting.isDiskFaultPending()) {
      return true;
    }
    lasting.end();
    return false;
  }

  /** Makes one write at a time until a condition holds, for about two seconds at most. */
  private void writeUntil(Supplier<CompletableFuture<?>> write, BooleanSupplier isDone) {
    CompletableFuture<?> last = write.get();
    for (int steps = 2000 / STEP_MILLIS; steps > 0 && !isDone.getAsBoolean(); steps--) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS));
      last = last.isDone() ? write.get() : last;
    }
  }

  private void injectFaults() {
    clients.connect(cluster.members(), Duration.ofSeconds(1));
    var _ = clients.fill();
    try (Nemesis nemesis = new Nemesis(cluster, administrator, trace, random.nextLong())) {
      if (random.nextBoolean() || cluster.members().size() == 1) {
        nemesis.beginChange();
        runEpisode(nemesis);
      }
      for (int episodes = random.nextInt(7); episodes > 0 && !nemesis.isDone(); episodes--) {
        nemesis.beginEpisode();
        runEpisode(nemesis);
      }
      if (!nemesis.isDone() && random.nextInt(4) > 0) {
        nemesis.beginLastEpisode();
        runEpisode(nemesis);
      }
    }
  }

  private void runEpisode(Nemesis nemesis) {
    int writePercent = List.of(0, 10, 50).get(random.nextInt(3));
    for (int steps = 10 + random.nextInt(30);
        steps > 0 && !nemesis.isDone() && trace.violation() == null;
        steps--) {
      nemesis.step();
      if (random.nextInt(100) < writePercent) {
        var unusedRead = clients.read();
        var unusedWrite = random.nextInt(20) == 0 ? clients.fill() : clients.write();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS));
    }
    nemesis.endEpisode();
  }
}
