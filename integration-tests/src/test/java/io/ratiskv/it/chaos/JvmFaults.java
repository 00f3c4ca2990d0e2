package io.ratiskv.it.chaos;

import io.ratiskv.client.UnavailableException;
import io.ratiskv.it.KvCluster;
import io.ratiskv.it.chaos.ScriptedFault.Heal;
import io.ratiskv.it.chaos.ScriptedFault.Strike;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.apache.ratis.statemachine.SnapshotInfo;

/** The faults of servers in this JVM. */
final class JvmFaults {
  private static final Duration SLOW = Duration.ofMillis(200);
  private static final Duration STALLED = Duration.ofMinutes(1);
  private static final Duration TRANSFER = Duration.ofSeconds(2);
  private static final Duration PURGE = Duration.ofSeconds(20);

  private final JvmCluster target;
  private final KvCluster cluster;

  JvmFaults(JvmCluster target) {
    this.target = target;
    this.cluster = target.cluster();
  }

  List<Fault> all() {
    return List.of(
        link("isolate-leader", random -> isolate(target.leaderOrAny(random))),
        link("isolate-follower", random -> isolate(target.follower(random))),
        link("split", this::split),
        link("mute-leader", random -> silence(target.leaderOrAny(random))),
        link("deafen-follower", random -> deafen(target.follower(random))),
        link("slow-log", random -> slow(target.follower(random), SLOW)),
        link("stall-log", random -> slow(target.follower(random), STALLED)),
        kill("kill-leader", target::leaderOrAny),
        kill("kill-any", target::any),
        killAll(),
        snapshotNow(),
        install(),
        transferLeadership());
  }

  // ---- network faults between the servers

  /** Creates a link fault, which counts as effective if it held back a message. */
  private Fault link(String name, Strike strike) {
    long[] before = new long[1];
    return new ScriptedFault(
        name,
        random -> {
          before[0] = cluster.links().held();
          return strike.strike(random);
        },
        () -> {
          cluster.heal();
          return cluster.links().held() > before[0];
        });
  }

  private String isolate(String id) {
    cluster.isolate(id);
    return id;
  }

  private String silence(String id) {
    cluster.silence(id);
    return id;
  }

  private String deafen(String id) {
    cluster.deafen(id);
    return id;
  }

  private String slow(String id, Duration delay) {
    cluster.links().slowLog(id, delay);
    return id;
  }

  private String split(Random random) {
    List<String> side = new ArrayList<>(cluster.ids());
    Collections.shuffle(side, random);
    side = side.subList(0, 1 + random.nextInt(side.size() - 1));
    cluster.split(side);
    return side.toString();
  }

  // ---- faults of one server or all servers

  /** Chooses a server. */
  private interface Choice {
    String choose(Random random);
  }

  private Fault kill(String name, Choice choice) {
    List<String> down = new ArrayList<>();
    return new ScriptedFault(
        name,
        random -> {
          String id = choice.choose(random);
          down.add(id);
          cluster.kill(id);
          return id;
        },
        () -> restart(down));
  }

  private Fault killAll() {
    List<String> down = new ArrayList<>();
    return new ScriptedFault(
        "kill-all",
        random -> {
          down.addAll(cluster.ids());
          Collections.shuffle(down, random);
          down.forEach(cluster::kill);
          return down.toString();
        },
        () -> restart(down));
  }

  private boolean restart(List<String> down) throws IOException {
    boolean some = !down.isEmpty();
    for (String id : down) {
      target.restart(id);
    }
    down.clear();
    return some;
  }

  private Fault snapshotNow() {
    boolean[] taken = new boolean[1];
    return new ScriptedFault(
        "snapshot-now",
        random -> {
          List<String> ids = new ArrayList<>(cluster.ids());
          Collections.shuffle(ids, random);
          taken[0] = false;
          for (String id : ids) {
            long before = snapshotIndex(id);
            taken[0] |= snapshot(id) > before;
          }
          return ids.toString();
        },
        () -> taken[0]);
  }

  /**
   * Takes a snapshot and returns its index; 0 if the server declines, as it does while it installs
   * a snapshot after an earlier fault.
   */
  private long snapshot(String id) {
    try {
      return cluster.snapshot(id);
    } catch (UnavailableException e) {
      return 0;
    }
  }

  private long snapshotIndex(String id) {
    SnapshotInfo last = cluster.stateMachine(id).getLatestSnapshot();
    return last == null ? 0 : last.getIndex();
  }

  private Fault transferLeadership() {
    boolean[] done = new boolean[1];
    return new ScriptedFault(
        "transfer-leadership",
        random -> {
          done[0] = false;
          String next = target.follower(random);
          Optional<String> leader = target.leader();
          if (leader.isEmpty() || leader.get().equals(next)) {
            return "";
          }
          done[0] = cluster.transferLeadership(leader.get(), next, TRANSFER);
          return leader.get() + " to " + next;
        },
        () -> done[0]);
  }

  // ---- a follower that needs a snapshot

  /**
   * Creates a fault that keeps a follower down until the others have purged entries that it needs.
   */
  private Fault install() {
    List<String> down = new ArrayList<>();
    Strike strike =
        random -> {
          String id = target.follower(random);
          long had = cluster.division(id).getRaftLog().getNextIndex();
          down.add(id);
          cluster.kill(id);
          for (String other : cluster.idsBut(id)) {
            Pause.until(PURGE, () -> hasPurged(other, had));
          }
          return id;
        };
    Heal heal =
        () -> {
          if (down.isEmpty()) {
            return false;
          }
          String id = down.get(0);
          long before = snapshotIndex(id);
          restart(down);
          return Pause.until(PURGE, () -> hasInstalled(id, before));
        };
    return new ScriptedFault("install-snapshot", strike, heal);
  }

  /**
   * Returns whether the server has loaded a new snapshot from the leader, and if so records that in
   * the target.
   */
  private boolean hasInstalled(String id, long before) {
    long sent = cluster.links().sentSnapshot(id);
    if (sent <= before
        || sent > snapshotIndex(id)
        || cluster.stateMachine(id).applied().isLoading()) {
      return false;
    }
    target.restored(id);
    return true;
  }

  /**
   * Takes a snapshot, and returns whether the log is purged beyond {@code had}. As the load
   * continues, the log is purged up to the older of the last two snapshots.
   */
  private boolean hasPurged(String id, long had) {
    return snapshot(id) > 0 && cluster.division(id).getRaftLog().getStartIndex() > had;
  }
}
