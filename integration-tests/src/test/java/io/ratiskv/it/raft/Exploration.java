package io.ratiskv.it.raft;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.raft.Invariants.Members;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.RaftServer;

/** Runs one new cluster under faults from a seed, and then checks that it recovers. */
final class Exploration {
  private static final int STEP_MILLIS = 25;

  private final Cluster cluster;
  private final Trace trace;
  private final Random random;

  private Exploration(Cluster cluster, Trace trace, Random random) {
    this.cluster = cluster;
    this.trace = trace;
    this.random = random;
  }

  /** Returns after the given time with faults, or once the trace has a violation. */
  static void run(long seed, Duration time, Path directory, Probes probes, Trace trace) {
    Random random = new Random(seed);
    trace.add("all", "start with seed " + seed);
    try (Cluster cluster = new Cluster(directory, trace, random.nextLong())) {
      probes.report(cluster.scheduler);
      cluster.start(random.nextInt(4) == 0 ? 4 : 3);
      Exploration exploration = new Exploration(cluster, trace, random);
      exploration.injectFaults(time);
      exploration.awaitRecovery();
    } finally {
      probes.report(null);
    }
  }

  private void injectFaults(Duration time) {
    long endNanos = System.nanoTime() + time.toNanos();
    try (KvClient writer = client();
        Nemesis nemesis = new Nemesis(cluster, trace, random.nextLong())) {
      while (System.nanoTime() - endNanos < 0 && trace.violation() == null) {
        nemesis.beginEpisode();
        int writePercent = List.of(0, 10, 50).get(random.nextInt(3));
        for (int steps = 10 + random.nextInt(30); steps > 0; steps--) {
          nemesis.step();
          if (random.nextInt(100) < writePercent) {
            // Large values fill log segments, and make snapshots of several chunks.
            byte[] value = new byte[random.nextInt(20) == 0 ? 40_000 : 500];
            var unused = writer.async().put("key" + random.nextInt(2), value);
          }
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS));
        }
      }
    }
  }

  private KvClient client() {
    return KvClient.builder()
        .endpoints(
            cluster.nodes.values().stream().map(node -> node.member.client().toString()).toList())
        .timeout(Duration.ofSeconds(1))
        .closeTimeout(Duration.ofMillis(1))
        .build();
  }

  /** Without faults, a leader commits an entry, and every member applies it. */
  private void awaitRecovery() {
    long before = cluster.invariants.lastCommitted().getIndex();
    trace.add("all", "recover");
    try (KvClient kv = client()) {
      CompletableFuture<?>[] put = {CompletableFuture.completedFuture(null)};
      trace.await(
          "the cluster has recovered after entry " + before,
          () -> {
            put[0] = put[0].isDone() ? kv.async().put("last", "") : put[0];
            return trace.violation() != null || haveAllApplied(before + 1);
          });
    }
    for (Node node : cluster.nodes.values()) {
      System.out.println(node.running() == null ? node.id + " is down" : node.raft);
    }
  }

  private boolean haveAllApplied(long index) {
    Members members = cluster.invariants.committedMembers();
    return members.old().isEmpty()
        && members.current().stream()
            .allMatch(
                id -> {
                  RaftServer.Division raft = cluster.nodes.get(id).running();
                  return raft != null && raft.getInfo().getLastAppliedIndex() >= index;
                });
  }
}
