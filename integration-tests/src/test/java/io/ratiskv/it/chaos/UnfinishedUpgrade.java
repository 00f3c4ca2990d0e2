package io.ratiskv.it.chaos;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.FailingDisk;
import io.ratiskv.it.process.Placement;
import io.ratiskv.it.process.Release;
import io.ratiskv.it.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A cluster with mutual TLS in which one member still runs an earlier release. Each member leads
 * with a slow disk, and an upgraded one is replaced.
 */
final class UnfinishedUpgrade implements ProcessSetting {
  /** The other two members begin on different engines. */
  private static final String OLD = "n2";

  private static final Duration FSYNC_DELAY = Duration.ofMillis(20);

  private final Authority authority = Authority.create("chaos");
  private final Release release;

  UnfinishedUpgrade(Release release) {
    this.release = release;
  }

  @Override
  public Placement place(String id, Path folder) {
    Path ca = folder.resolveSibling("ca.crt");
    Path certificate = folder.resolveSibling(id + ".crt");
    Path key = folder.resolveSibling(id + ".key");
    Path adminCertificate = folder.resolveSibling(id + "-admin.crt");
    Path adminKey = folder.resolveSibling(id + "-admin.key");
    Path rules = folder.resolveSibling(id + "-rules");
    try {
      Files.writeString(rules, "client/* read,write *\n");
      authority.own().write(ca, folder.resolveSibling("ca.key"));
      certify("peer", id, certificate, key);
      certify("admin", "ops", adminCertificate, adminKey);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> arguments = new ArrayList<>(List.of("--auto-rejoin", "--access-rules=" + rules));
    for (String port : List.of("--tls", "--peer-tls")) {
      arguments.addAll(
          List.of(port + "-cert=" + certificate, port + "-key=" + key, port + "-ca=" + ca));
    }
    Placement placement =
        Placement.withTls(folder, arguments, Tls.trusting(ca).with(adminCertificate, adminKey));
    return id.equals(OLD) ? placement.running(release) : placement;
  }

  private void certify(String role, String name, Path certificate, Path key) throws IOException {
    authority
        .certify(name, "ratiskv://" + role + "/" + name, List.of("127.0.0.1"), Duration.ofDays(1))
        .write(certificate, key);
  }

  @Override
  public List<Fault> faults(ProcessCluster cluster) {
    List<Fault> faults = new ArrayList<>();
    cluster.processes().all().forEach(server -> faults.add(leadSlowly(cluster, server)));
    faults.add(
        DyingDisks.lose(
            "disk-lost-upgraded",
            cluster,
            random -> {
              // The old member stays, so that the upgrade remains unfinished.
              List<ServerProcess> upgraded =
                  cluster.processes().allBut(cluster.processes().get(OLD));
              int lost = random.nextInt(2);
              elect(cluster, upgraded.get(1 - lost));
              return upgraded.get(lost);
            }));
    return faults;
  }

  /** No entry commits before the leader has synced it, so one slow disk delays all writes. */
  private static Fault leadSlowly(ProcessCluster cluster, ServerProcess server) {
    List<FailingDisk> slow = new ArrayList<>();
    return new ScriptedFault(
        "fsync-slow-leader-" + server.id(),
        random -> {
          elect(cluster, server);
          slow.add(FailingDisk.slow(server, FSYNC_DELAY));
          return server.id();
        },
        () -> {
          slow.forEach(FailingDisk::close);
          slow.clear();
          return server.leads();
        });
  }

  private static void elect(ProcessCluster cluster, ServerProcess server) {
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(10), cluster.tls())) {
      Eventually.until(
          server.id() + " leads",
          () -> {
            try {
              admin.transferLeadership(server.endpoint(), server.id());
              return true;
            } catch (KvException e) {
              return false;
            }
          });
    }
  }

  @Override
  public void close() {}
}
