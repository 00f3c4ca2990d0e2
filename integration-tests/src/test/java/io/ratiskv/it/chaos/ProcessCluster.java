package io.ratiskv.it.chaos;

import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Engines;
import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** Three servers with mixed engines, each in a separate process with a local data directory. */
final class ProcessCluster implements ChaosCluster {
  private final Path folder;
  private final ProcessSetting setting;
  private final KvProcesses processes;
  private boolean keepData;

  private ProcessCluster(Path folder, ProcessSetting setting, KvProcesses processes) {
    this.folder = folder;
    this.setting = setting;
    this.processes = processes;
  }

  static ProcessCluster start(ProcessSetting setting) throws IOException {
    Path root = Files.createDirectories(Path.of("target", "chaos").toAbsolutePath());
    Path folder = Files.createTempDirectory(root, "processes-");
    try {
      return new ProcessCluster(
          folder, setting, KvProcesses.start(folder, setting::place, Engines.MIXED));
    } catch (IOException | RuntimeException | AssertionError e) {
      setting.close();
      throw e;
    }
  }

  KvProcesses processes() {
    return processes;
  }

  @Override
  public String name() {
    return KvProcesses.CLUSTER;
  }

  @Override
  public List<String> ids() {
    return KvProcesses.IDS;
  }

  @Override
  public String endpoint(String id) {
    return processes.get(id).endpoint();
  }

  @Override
  public @Nullable Tls tls() {
    return processes.all().get(0).placement().operator();
  }

  @Override
  public Optional<ServerStatus> status(String id) {
    return processes.get(id).status();
  }

  @Override
  public Optional<String> leader() {
    return processes.leaderNow().map(ServerProcess::id);
  }

  /** Returns the leader, or a random server while there is none. */
  ServerProcess leaderOrAny(Random random) {
    ServerProcess any = any(random);
    return processes.leaderNow().orElse(any);
  }

  ServerProcess any(Random random) {
    return processes.all().get(random.nextInt(KvProcesses.IDS.size()));
  }

  /** Starts a server that is down, and waits until it responds. */
  void start(ServerProcess server) throws IOException {
    processes.start(server);
    processes.awaitUp(server);
  }

  /** Starts the given servers concurrently, and waits until they respond. */
  void start(List<ServerProcess> down) throws IOException {
    for (ServerProcess server : down) {
      processes.start(server);
    }
    down.forEach(processes::awaitUp);
  }

  @Override
  public List<Fault> faults() {
    return setting.faults(this);
  }

  @Override
  public void awaitWhole() {
    processes.leader();
    processes.awaitEqualDigests();
  }

  @Override
  public void report(Coverage coverage) {
    for (ServerProcess server : processes.all()) {
      coverage.add(Event.RESTART, server.starts() - 1L);
    }
  }

  @Override
  public String describe() {
    StringBuilder text = new StringBuilder("data and output in " + folder);
    for (ServerProcess server : processes.all()) {
      text.append('\n').append(server).append(": ").append(server.status());
    }
    return text.toString();
  }

  @Override
  public void keepData() {
    keepData = true;
  }

  @Override
  public void close() throws IOException {
    List<String> surprises = processes.unexpectedEnds();
    try {
      processes.close();
    } finally {
      closeSetting(keepData || !surprises.isEmpty());
    }
    if (!surprises.isEmpty()) {
      throw new AssertionError(String.join("\n", surprises) + "\ndata and output in " + folder);
    }
    if (!keepData) {
      KvProcesses.delete(folder);
    }
  }

  private void closeSetting(boolean keep) throws IOException {
    try {
      if (keep) {
        setting.keepData(folder);
      }
    } finally {
      setting.close();
    }
  }
}
