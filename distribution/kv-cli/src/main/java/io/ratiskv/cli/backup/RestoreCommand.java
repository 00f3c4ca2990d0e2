package io.ratiskv.cli.backup;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.continuous.BackupDirectory;
import io.ratiskv.cli.continuous.BackupReplay;
import io.ratiskv.cli.server.ServerOptions;
import io.ratiskv.statemachine.core.snapshot.Backup;
import io.ratiskv.statemachine.core.snapshot.BackupInput;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "restore",
    header = "Creates the data directories of a new cluster from a backup.",
    description = {
      "The new cluster contains only the data of the backup. The output 'begins its epoch' means"
          + " that the directories were created; no server is started.",
      "The epoch is a random id that distinguishes the new cluster from the old one: old sessions"
          + " are invalid, and clients with writes in flight get UNKNOWN."
          + " Servers of the old cluster cannot join it, even if it has the same"
          + " name.",
      "Stop the old servers first: clients that still reach them would keep using them."
    },
    footer = {
      "",
      "Examples:",
      "  kv restore /backups/kv-monday --into /var/lib/kv-new \\",
      "    --servers n1=h1:7001/h1:7101,n2=h2:7001/h2:7101,n3=h3:7001/h3:7101",
      "  kv restore /backups/kv --before 2026-05-04T14:03+02:00 \\",
      "    --into /var/lib/kv-new --servers n1=h1:7001/h1:7101"
    })
public final class RestoreCommand implements Callable<Integer> {
  private final Shell shell;

  @Parameters(
      paramLabel = "FILE",
      description =
          "The backup, which may be compressed with gzip, or the directory of a continuous backup.")
  private Path file = Path.of("");

  @Mixin private NewClusterOptions options = new NewClusterOptions();

  @Mixin private PastStates past = new PastStates();

  @Setting
  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      defaultValue = ServerOptions.CLUSTER,
      description = "The name of the new cluster. Default: ${DEFAULT-VALUE}.")
  private String cluster = ServerOptions.CLUSTER;

  public RestoreCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    return OfflineReport.run(
        "nothing was restored",
        () -> {
          options.check(cluster);
          if (Files.isDirectory(file)) {
            restorePoint();
          } else {
            restoreFile();
          }
          return ExitCode.DONE.number();
        });
  }

  private void restoreFile() throws IOException {
    long bytes = Files.size(file);
    past.checkNoPoint("the backup file " + file);
    if (bytes >= RestoreProgress.STEP_BYTES) {
      shell.note("verifying " + file + " (" + (bytes >> 20) + " MiB)");
    }
    try (BackupInput in =
        PastStates.openFile("verifying a snapshot", file, new LongSteps(shell::note))) {
      Backup backup = new Backup(file, SnapshotReader.check(file.toString(), in));
      options.create(shell, new RestoreProgress(backup, in.offset(), shell), cluster);
    }
  }

  private void restorePoint() throws IOException {
    if (!BackupDirectory.isAt(file)) {
      throw new IOException(
          file + " is a directory, but not one that 'kv backup --continuous' wrote");
    }
    try (BackupReplay replay = past.replay(file, options.scratch(), shell)) {
      BackupReplay.Stop stop = replay.run();
      shell.say("stopped at " + stop);
      options.create(shell, RestoreProgress.of(SnapshotSource.of(stop.view()), shell), cluster);
    }
  }
}
