package io.ratiskv.cli.backup;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.connection.ClusterOption;
import io.ratiskv.cli.connection.ConnectionOptions;
import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.console.SignalHook;
import io.ratiskv.cli.continuous.ContinuousBackup;
import io.ratiskv.cli.continuous.Retention;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.ratis.storage.BackupFile;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backup",
    header = "Writes a consistent backup of a running cluster to a file.",
    description = {
      "The backup contains every write that was acknowledged before the command started. The file"
          + " appears only after it is on disk and verified. An existing file is not overwritten.",
      "With - as FILE, the backup goes to standard output and the summary to standard error."
          + " Discard the output unless the exit code is 0.",
      "'kv offline verify FILE' verifies it again; 'kv restore' creates a new cluster from it.",
      "With --continuous, FILE is a directory, and the command runs until it is stopped. It takes"
          + " full backups and copies the log between them, so that 'kv restore', 'kv export' and"
          + " 'kv history' can read any point. On SIGTERM or Ctrl-C, it first catches up for at most 8 s."
    },
    footer = {
      "",
      "Examples:",
      "  kv backup /backups/kv-monday",
      "  kv backup - | gzip > kv-monday.gz",
      "  kv backup --continuous /backups/kv --keep 7d"
    })
public final class BackupCommand implements Callable<Integer> {
  private final Shell shell;

  @Parameters(paramLabel = "FILE", description = "The file to write; - for standard output.")
  private Path file = Path.of("");

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Mixin private ClusterOption cluster = new ClusterOption();

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "How long the backup may make no progress. Default: 10m.")
  private Duration timeout = Duration.ofMinutes(10);

  @Option(
      names = "--stale",
      description =
          "Back up the local state of the server in --endpoints that has applied the most. A server"
              + " that does not respond within 20 s is passed over, and endpoints of two clusters"
              + " are rejected. This needs no quorum, but acknowledged writes may be missing.")
  private boolean stale;

  @Option(names = "--continuous", description = "Keep a continuous backup in the directory FILE.")
  private boolean continuous;

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description =
          "How far back a continuous backup can restore every point, such as 12h or 30d; m means minutes."
              + " The directory remembers it. Default: the last value, or 7d for a new directory.")
  private @Nullable Duration keep;

  @Option(names = "--json", description = "Print a JSON object.")
  private boolean json;

  public BackupCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() {
    if (continuous) {
      return runContinuously();
    }
    if (keep != null) {
      throw new CommandException(ExitCode.USAGE, "--keep needs --continuous");
    }
    try (LeaderCalls leader = connection.leader(cluster.name(), timeout)) {
      if (!isPiped()) {
        BackupFile.checkAbsent(file);
      } else if (shell.outputIsTerminal()) {
        throw new CommandException(
            ExitCode.USAGE, "a backup is binary: redirect standard output, or specify a file");
      }
      SnapshotSummary summary =
          stale ? leader.callMostAdvanced(this::writeStale, shell::note) : leader.call(this::write);
      Consumer<String> report = isPiped() ? shell::note : shell::say;
      report.accept(describe(file, summary));
      return ExitCode.DONE.number();
    } catch (UncheckedIOException e) {
      throw OfflineReport.failure("no backup was created", requireNonNull(e.getCause()));
    } catch (IOException e) {
      throw OfflineReport.failure("no backup was created", e);
    } catch (KvException e) {
      // Not UNKNOWN: a backup changes nothing in the cluster.
      throw new CommandException(
          ExitCode.NOT_APPLIED, "no backup was created: " + CommandException.reason(e), e);
    }
  }

  private String describe(Path written, SnapshotSummary summary) {
    return json
        ? OfflineReport.json(written, summary).toString()
        : written + ": " + OfflineReport.words(summary);
  }

  private int runContinuously() {
    if (stale) {
      throw new CommandException(ExitCode.USAGE, "--stale cannot be combined with --continuous");
    }
    if (isPiped() || (Files.exists(file) && !Files.isDirectory(file))) {
      throw new CommandException(ExitCode.USAGE, "--continuous needs a directory, got " + file);
    }
    Duration kept =
        keep != null
            ? keep
            : OfflineReport.run(
                "the continuous backup cannot run", () -> Retention.of(file, Instant.now()));
    ContinuousBackup.Options options =
        new ContinuousBackup.Options(
            file,
            connection.endpoints(),
            connection.tls(),
            kept,
            Collections.min(List.of(kept, Duration.ofDays(1))),
            timeout,
            cluster.name());
    ContinuousBackup backup =
        new ContinuousBackup(
            options, shell::note, (written, summary) -> shell.say(describe(written, summary)));
    SignalHook hook = new SignalHook("kv-catch-up", backup::stop);
    try {
      backup.run();
    } catch (InterruptedException e) {
      shell.note("the continuous backup was stopped");
    } catch (IOException e) {
      throw OfflineReport.failure("the continuous backup cannot run", e);
    } finally {
      hook.remove();
    }
    return ExitCode.DONE.number();
  }

  private boolean isPiped() {
    return file.toString().equals("-");
  }

  private SnapshotSummary writeStale(KvAdmin admin, String endpoint) {
    // Read the last index before the backup, so that later writes do not count as missing.
    ServerStatus status = admin.status(endpoint);
    long lastIndex = status.raft().lastIndex();
    SnapshotSummary summary = write(admin, endpoint);
    shell.note("backed up the local state of " + status.server() + " at " + endpoint);
    if (summary.index() < lastIndex) {
      shell.note(
          ("warning: the backup ends at log index %d, but the server's log continues to %d and may"
                  + " hold acknowledged writes. Keep its data directory: if the quorum is"
                  + " permanently lost, 'kv offline fork-cluster' recovers the whole log")
              .formatted(summary.index(), lastIndex));
    }
    return summary;
  }

  private SnapshotSummary write(KvAdmin admin, String endpoint) {
    DurableFiles.Content content =
        out -> {
          var _ = stale ? admin.staleBackup(endpoint, out) : admin.backup(endpoint, out);
        };
    try {
      return isPiped()
          ? pipe(content)
          : BackupFile.write(file, content, new LongSteps(shell::note));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private SnapshotSummary pipe(DurableFiles.Content content) throws IOException {
    BackupStream stream = new BackupStream(shell.out());
    try {
      return stream.write(content);
    } catch (KvException e) {
      if (stream.writtenBytes() == 0) {
        throw e;
      }
      // A retry would append a second backup to the part that was written.
      throw new IOException(
          "the output is incomplete after %d bytes; discard it: %s"
              .formatted(stream.writtenBytes(), CommandException.reason(e)),
          e);
    }
  }
}
