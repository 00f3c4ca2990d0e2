package io.ratiskv.it.chaos;

import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.FailingDisk;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.it.process.Placement;
import io.ratiskv.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Disks that hang, and disks that lose everything. The servers rejoin automatically. */
final class DyingDisks implements ProcessSetting {
  @Override
  public Placement place(String id, Path folder) {
    return Placement.plain(folder).withArguments(List.of("--auto-rejoin"));
  }

  @Override
  public List<Fault> faults(ProcessCluster cluster) {
    return List.of(hang(cluster), lose("disk-lost-any", cluster, cluster::any));
  }

  /** The disk hangs until another server has become the leader, however long that takes. */
  private static Fault hang(ProcessCluster cluster) {
    List<FailingDisk> hung = new ArrayList<>();
    return new ScriptedFault(
        "fsync-hangs-leader",
        random -> {
          ServerProcess leader = cluster.processes().leader();
          hung.add(FailingDisk.hanging(leader));
          cluster.awaitSuccessor(leader.id());
          return leader.id();
        },
        () -> {
          boolean wasHung = !hung.isEmpty();
          hung.forEach(FailingDisk::close);
          hung.clear();
          return wasHung;
        });
  }

  /** A server loses its data, and replaces its former self in a membership change. */
  static Fault lose(String name, ProcessCluster cluster, ProcessFaults.Choice choice) {
    List<ServerProcess> lost = new ArrayList<>();
    return new ScriptedFault(
        name,
        random -> {
          ServerProcess server = choice.choose(random);
          lost.add(server);
          server.kill();
          KvProcesses.delete(server.data());
          return server.id();
        },
        () -> {
          if (lost.isEmpty()) {
            return false;
          }
          ServerProcess server = lost.remove(0);
          cluster.start(server);
          // Wait for the rejoin, because a second fault before then would cost the quorum.
          Eventually.until(
              server.id() + " has rejoined",
              () -> server.status().filter(ServerStatus::ready).isPresent());
          return true;
        });
  }

  @Override
  public void close() {}
}
