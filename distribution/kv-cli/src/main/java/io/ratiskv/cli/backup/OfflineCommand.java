package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.continuous.BackupDirectory;
import io.ratiskv.cli.continuous.ReplayOptions;
import io.ratiskv.cli.continuous.ReplayState;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "offline",
    header = "Inspects data directories and backups while no server is using them.",
    description =
        "These commands never modify their input, which may be on a read-only disk. They"
            + " reject a directory that a server is using.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Examples:",
      "  kv offline inspect /var/lib/kv",
      "  kv offline verify /backups/kv-monday",
      "  kv offline fork-cluster --from /var/lib/kv --into /var/lib/kv-new \\",
      "    --servers n1=h1:7001/h1:7101"
    })
public final class OfflineCommand {
  private final Shell shell;

  public OfflineCommand(Shell shell) {
    this.shell = shell;
  }

  @Command(
      name = "inspect",
      header = "Shows the contents of data directories and backups.",
      description =
          "After quorum loss, the most advanced server is the one whose"
              + " last entry has the highest term and, for equal terms, the highest index. For a continuous backup, lists the restorable ranges.")
  int inspect(
      @Parameters(
              arity = "1..*",
              paramLabel = "PATH",
              description = "Data directories, backup files or continuous backups.")
          List<Path> paths,
      @Option(names = "--json", description = "Print one JSON object per path and line.")
          boolean json) {
    return examine(paths, null, json);
  }

  @Command(
      name = "verify",
      header = "Checks data directories and backups for corruption.",
      description = {
        "Prints 'PATH: whole, ...' if the data is intact. Otherwise it reports the corruption and"
            + " exits with 7.",
        "For a data directory, also checks that the log continues from a snapshot, and that"
            + " every entry can be applied and results in the leader's digest. This needs as"
            + " much heap as the server. If a rocksdb server stopped while it imported a snapshot,"
            + " it can also need space for the data in java.io.tmpdir.",
        "For a continuous backup, replays each restorable range, and compares the result with every"
            + " later full backup, byte for byte. A gap or a torn last record also gives exit code 7."
      })
  int verify(
      @Parameters(
              arity = "1..*",
              paramLabel = "PATH",
              description = "Data directories, backup files or continuous backups.")
          List<Path> paths,
      @Option(names = "--json", description = "Print one JSON object per path and line.")
          boolean json,
      @Mixin ReplayOptions replay) {
    return examine(paths, replay.storage(), json);
  }

  @Command(
      name = "fork-cluster",
      header = "Creates a new cluster from the surviving servers after permanent quorum loss.",
      description = {
        "Uses the most advanced data directory, with its entire log. Writes that only the lost"
            + " servers had are lost, even if they were acknowledged. The directories are not"
            + " modified.",
        "The output 'begins its epoch' means that the directories were created; no server is"
            + " started. The epoch is a random id that distinguishes the new cluster from the old"
            + " one: old sessions are invalid, and clients with writes in flight get UNKNOWN. Servers of the old cluster cannot join it. Do not restart"
            + " them: a majority of them would revive the old cluster."
      })
  int fork(
      @Option(
              names = "--from",
              required = true,
              paramLabel = "DIR",
              description = "The data directory of a survivor, or a copy of it; may be repeated.")
          List<Path> from,
      @Mixin NewClusterOptions options,
      @Option(
              names = "--cluster",
              paramLabel = "NAME",
              description = "The name of the new cluster. Default: the name of the old cluster.")
          @Nullable String cluster,
      @Option(
              names = "--drop-damaged",
              description =
                  "The last resort for damaged data: take the newest intact snapshot or database,"
                      + " and the log up to its first damaged entry. All later writes are lost, even"
                      + " if they were acknowledged. Default: reject a damaged directory.")
          boolean dropsDamaged) {
    return OfflineReport.run(
        "no cluster was created",
        () -> {
          Fork fork = new Fork(shell, options, cluster);
          if (dropsDamaged) {
            fork.createFromIntactParts(from);
          } else {
            fork.createFromWholeData(from);
          }
          return ExitCode.DONE.number();
        });
  }

  /**
   * Inspects or verifies each path, continuing after a failure. Returns the highest exit code.
   *
   * @param replay where to replay a continuous backup; null to inspect only
   */
  private int examine(List<Path> paths, ReplayState.@Nullable Storage replay, boolean json) {
    boolean verifies = replay != null;
    ExitCode worst = ExitCode.DONE;
    for (Path path : paths) {
      ExitCode code;
      try {
        if (Files.isRegularFile(path)) {
          code = examineBackup(path, verifies, json);
        } else if (BackupDirectory.isAt(path)) {
          code = ContinuousReport.examine(path, replay, json, shell);
        } else {
          code = examineDirectory(path, verifies, json);
        }
      } catch (IOException e) {
        CommandException failure = OfflineReport.failure(path.toString(), e);
        shell.note("error: " + failure.getMessage());
        code = failure.exitCode();
      } catch (OutOfMemoryError e) {
        throw OfflineReport.outOfMemory(path.toString(), e);
      }
      if (verifies && !json && code == ExitCode.DONE) {
        shell.note(path + " is intact: no corruption was found");
      }
      worst = code.compareTo(worst) > 0 ? code : worst;
    }
    return worst.number();
  }

  private ExitCode examineBackup(Path path, boolean verifies, boolean json) throws IOException {
    SnapshotSummary backup;
    try (InputStream in =
        PastStates.openFile("verifying a snapshot", path, new LongSteps(shell::note))) {
      backup = SnapshotReader.check(path.toString(), in);
    }
    say(
        json,
        OfflineReport.json(path, backup),
        path + (verifies ? ": whole, " : ": a backup, ") + OfflineReport.words(backup));
    return ExitCode.DONE;
  }

  private ExitCode examineDirectory(Path path, boolean verifies, boolean json) throws IOException {
    try (OfflineData directory = OfflineData.open(path, new LongSteps(shell::note))) {
      OfflineData.Contents contents = directory.contents();
      boolean isIntact =
          contents.snapshots().stream().allMatch(snapshot -> snapshot.summary() != null);
      if (verifies && isIntact) {
        directory.checkComplete(contents);
        OfflineReport.tear(path, contents.log()).ifPresent(shell::note);
        SnapshotSummary state =
            directory.source(Path.of(System.getProperty("java.io.tmpdir"))).summary();
        say(
            json,
            OfflineReport.json(path, state),
            path
                + ": whole, "
                + directory.incarnation().server()
                + ", "
                + OfflineReport.words(state));
      } else {
        say(
            json,
            OfflineReport.json(path, directory, contents),
            OfflineReport.words(path, directory, contents));
      }
      if (!isIntact) {
        shell.note(
            "error: " + path + " has a snapshot or a database that is corrupt or unreadable");
      }
      return isIntact ? ExitCode.DONE : ExitCode.DATA_UNUSABLE;
    }
  }

  private void say(boolean json, Json object, String words) {
    shell.say(json ? object.toString() : words);
  }
}
