package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup and its servers as processes. The manual's tests add TLS and new members. */
@Slow
@ExtendWith(ServerDiagnostics.class)
class ContinuousBackupIT {
  private final List<Process> backups = new ArrayList<>();

  @TempDir Path folder;
  private KvProcesses servers;
  private String directory;

  @BeforeEach
  void prepare() {
    servers = KvProcesses.prepare(folder.resolve("servers"));
    directory = folder.resolve("backups").toString();
  }

  @AfterEach
  void stop() throws InterruptedException {
    killBackups();
    servers.close();
  }

  private String[] backupCommand() {
    String endpoints =
        servers.all().stream().map(ServerProcess::endpoint).collect(Collectors.joining(","));
    return new String[] {"backup", "--continuous", directory, "--endpoints", endpoints};
  }

  /** Starts a backup, and waits until it has printed a text. */
  private Process startBackup(String text) throws IOException {
    Path output = folder.resolve("backup-" + backups.size());
    List<String> command = KvProgram.command(KvProgram.classPath(), List.of(backupCommand()));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    backups.add(process);
    Eventually.eventually(text, () -> assertThat(Files.readString(output)).contains(text));
    return process;
  }

  private void killBackups() throws InterruptedException {
    for (Process backup : backups) {
      backup.destroyForcibly().waitFor();
    }
  }

  @Test
  void aBackupFollowsAnUpgradeSurvivesKillsRestoresTheLostClusterAndRejectsItsSuccessor()
      throws Exception {
    servers.runFrom(Release.previous().classPath());
    servers.startAll();
    servers.runFrom(KvProgram.classPath());
    servers.runOn(Engines.MIXED);
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        KvClient kv = servers.client().build()) {
      for (ServerProcess server : servers.all()) {
        server.stop();
        servers.start(server);
        servers.awaitUp(server);
        killBackups();
        startBackup(backups.isEmpty() ? ": term " : "copying the log");
        load.awaitMore(100);
      }
      assertThat(KvProgram.run(backupCommand()).output()).contains("in use by another");

      servers.all().forEach(ServerProcess::kill);
      servers.startAll();
      load.awaitMore(100);
      load.stop();
      String end = Long.toString(kv.put("last", "write").version() + 1);
      Eventually.eventually(
          "the backup has the last write",
          () ->
              assertThat(
                      KvProgram.run("export", "last", "--backup", directory, "--before", end)
                          .exitCode())
                  .isZero());
      loseAllServersAndRestore();
      try (KvClient restored = servers.client().build()) {
        load.verify(restored);
      }
    }

    Process last = backups.getLast();
    Eventually.until("the backup ends", () -> !last.isAlive());
    assertThat(last.exitValue()).isEqualTo(7);
    assertThat(folder.resolve("backup-2")).content().contains("restored one", "a new one");
    KvProgram.Result verified = KvProgram.run("offline", "verify", directory);
    assertThat(verified.exitCode()).as(verified.output()).isZero();
    assertThat(verified.output()).containsOnlyOnce("restorable");
  }

  private void loseAllServersAndRestore() throws IOException {
    servers.all().forEach(ServerProcess::kill);
    Path restored = folder.resolve("restored");
    KvProgram.Result result =
        KvProgram.run(
            "restore",
            directory,
            "--cluster=" + KvProcesses.CLUSTER,
            "--into=" + restored,
            "--servers=" + servers.members());
    assertThat(result.exitCode()).as(result.output()).isZero();
    for (ServerProcess server : servers.all()) {
      KvProcesses.delete(server.data());
      Files.move(restored.resolve(server.id()), server.data());
    }
    servers.startAll();
  }
}
