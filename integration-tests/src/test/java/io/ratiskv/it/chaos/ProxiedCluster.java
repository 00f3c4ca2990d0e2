package io.ratiskv.it.chaos;

import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.network.ProxiedServers;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Servers 20 ms apart, so that the leader pipelines its entries. The clients can reach only one
 * server, which relays their calls whenever it is not the leader.
 */
final class ProxiedCluster implements ChaosCluster {
  private static final String DOOR = "n1";

  private final Path directory;
  private final ProxiedServers servers;
  private long restarts;
  private boolean keepData;

  private ProxiedCluster() throws Exception {
    Path root = Files.createDirectories(Path.of("target", "chaos").toAbsolutePath());
    directory = Files.createTempDirectory(root, "proxied-");
    servers = new ProxiedServers(directory, new SnapshotPolicy(256 << 10, -1));
    servers.proxies().forEach(proxy -> proxy.delay(Duration.ofMillis(20)));
  }

  static ChaosTarget target() {
    return new ChaosTarget() {
      @Override
      public String name() {
        return "distant-relayed";
      }

      @Override
      public ChaosCluster start() throws Exception {
        return new ProxiedCluster();
      }
    };
  }

  @Override
  public String name() {
    return ProxiedServers.CLUSTER;
  }

  @Override
  public List<String> ids() {
    return ProxiedServers.IDS;
  }

  @Override
  public String endpoint(String id) {
    return servers.listener(id).toString();
  }

  @Override
  public Optional<ServerStatus> status(String id) {
    return servers.status(id);
  }

  @Override
  public Optional<String> leader() {
    return servers.leaderNow();
  }

  @Override
  public List<Fault> faults(LabNetwork clients) {
    clients.block(endpoint -> !endpoint.equals(endpoint(DOOR)));
    return faults();
  }

  @Override
  public List<Fault> faults() {
    return List.of(
        // Nothing to heal: the servers must replace the dropped connections themselves.
        new ScriptedFault(
            "connections-dropped", random -> servers.forgetAll() + " connections", () -> true),
        // A leader that returns at once could be elected again.
        kill("kill-leader", random -> servers.leader(), this::awaitSuccessor),
        kill("kill-relay", random -> DOOR, id -> {}),
        kill("kill-any", random -> ids().get(random.nextInt(ids().size())), id -> {}));
  }

  /**
   * The clients depend on one server, so consecutive faults would merge into one outage. It would
   * outlast their sessions, and the later faults would find no calls in flight.
   */
  @Override
  public int callsAfterEachFault() {
    return 500;
  }

  private Fault kill(String name, Function<Random, String> choice, Consumer<String> afterKill) {
    List<String> down = new ArrayList<>();
    return new ScriptedFault(
        name,
        random -> {
          down.add(choice.apply(random));
          servers.kill(down.get(0));
          afterKill.accept(down.get(0));
          return down.get(0);
        },
        () -> {
          if (down.isEmpty()) {
            return false;
          }
          servers.start(down.remove(0));
          restarts++;
          return true;
        });
  }

  @Override
  public void awaitWhole() {
    servers.leader();
    servers.awaitEqualDigests();
  }

  @Override
  public void report(Coverage coverage) {
    coverage.add(Event.RESTART, restarts);
  }

  @Override
  public String describe() {
    return "data in " + directory + "\n" + ids().stream().map(this::status).toList();
  }

  @Override
  public void keepData() {
    keepData = true;
  }

  @Override
  public void close() throws IOException {
    servers.close();
    if (!keepData) {
      KvProcesses.delete(directory);
    }
  }
}
