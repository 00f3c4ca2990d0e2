package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.continuous.BackupDirectory;
import io.ratiskv.cli.continuous.BackupReplay;
import io.ratiskv.cli.continuous.Point;
import io.ratiskv.cli.continuous.ReplayOptions;
import io.ratiskv.statemachine.core.Lease;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.snapshot.BackupInput;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select a state of a backup, and the ways to read that state. */
public final class PastStates {
  @Option(
      names = "--before",
      paramLabel = "POINT",
      converter = Point.Converter.class,
      description =
          "Use the state of a continuous backup just before this version or time, such as"
              + " 2026-05-04T14:03+02:00, @1777896180, or 10m for ten minutes ago. Default: the end"
              + " of its log.")
  private @Nullable Point before;

  @Mixin private ReplayOptions replay = new ReplayOptions();

  /** Receives keys in ascending order, with the TTL that each had left. */
  public interface Entries {
    void accept(byte[] key, byte[] value, Optional<Duration> ttl);
  }

  /** Throws a {@link CommandException} if a point was given for a source that has only one. */
  public void checkNoPoint(String source) {
    if (before != null) {
      throw new CommandException(
          ExitCode.USAGE, "--before needs the directory of a continuous backup, not " + source);
    }
  }

  /** Lists the directory of a continuous backup, or throws a {@link CommandException}. */
  static BackupDirectory open(Path directory) throws IOException {
    if (!BackupDirectory.isAt(directory)) {
      throw new CommandException(
          ExitCode.USAGE,
          directory
              + (Files.exists(directory) ? " is not" : " does not exist; expected")
              + " a directory that 'kv backup --continuous' wrote");
    }
    return BackupDirectory.list(directory);
  }

  /**
   * Opens a backup file, which may be compressed with gzip, as a step.
   *
   * @throws CommandException if it is a pipe or a device
   */
  static BackupInput openFile(String step, Path file, LongSteps steps) throws IOException {
    if (Files.readAttributes(file, BasicFileAttributes.class).isOther()) {
      throw new CommandException(
          ExitCode.DATA_UNUSABLE,
          file
              + " is a pipe or a device, but a backup is read twice: save it as a regular file, which may be compressed with gzip");
    }
    return new BackupInput(file.toString(), steps.read(step, file));
  }

  static KeyRange keys(String prefix) {
    Bytes from = Bytes.utf8(prefix);
    return prefix.isEmpty() ? KeyRange.ALL : new KeyRange(from, from.prefixEnd(from.length()));
  }

  /** Loads the full backup before the point. A temporary database goes into {@code scratch}. */
  BackupReplay replay(Path directory, Path scratch, Shell shell) throws IOException {
    return BackupReplay.before(open(directory), before, replay.storage(scratch), shell::note);
  }

  /**
   * Reads the keys with a prefix from a backup file or a continuous backup.
   *
   * @throws CommandException if that fails
   */
  public void read(Path backup, String prefix, Shell shell, Entries entries) {
    var _ =
        OfflineReport.run(
            "the export is incomplete",
            () -> {
              if (Files.isDirectory(backup)) {
                readReplayed(backup, keys(prefix), shell, entries);
              } else {
                readFile(backup, keys(prefix), new LongSteps(shell::note), entries);
              }
              return true;
            });
  }

  private void readReplayed(Path directory, KeyRange keys, Shell shell, Entries entries)
      throws IOException {
    try (BackupReplay replayed = replay(directory, replay.storage().scratch(), shell)) {
      BackupReplay.Stop stop = replayed.run();
      shell.note("stopped at " + stop);
      SnapshotWriter.Visitor visitor = withTtls(stop.view(), entries);
      try (KeyWalk walk = stop.view().values().walk(keys, false)) {
        while (walk.next()) {
          visitor.entry(walk.key(), walk.value());
        }
      }
    }
  }

  /** Verifies the file before it passes on any key. Neither pass keeps the keys in memory. */
  private void readFile(Path file, KeyRange keys, LongSteps steps, Entries entries)
      throws IOException {
    SnapshotWriter.Visitor visitor;
    try (InputStream in = openFile("verifying the backup", file, steps)) {
      checkNoPoint("the backup file " + file);
      visitor = withTtls(SnapshotReader.visit(file.toString(), in, (key, value) -> {}), entries);
    }
    try (InputStream in = openFile("reading the backup", file, steps)) {
      var _ =
          SnapshotReader.visit(
              file.toString(),
              in,
              (key, value) -> {
                if (key.compareTo(keys.from()) >= 0 && keys.reaches(key)) {
                  visitor.entry(key, value);
                }
              });
    }
  }

  private static SnapshotWriter.Visitor withTtls(SnapshotView state, Entries entries) {
    Map<Long, Long> leases =
        state.leases().stream().collect(Collectors.toMap(Lease::id, Lease::deadlineMillis));
    return (key, value) -> {
      Expiry expiry = value.expiry();
      Optional<Duration> ttl = Optional.empty();
      if (expiry != null) {
        long deadline = leases.getOrDefault(expiry.lease(), expiry.deadlineMillis());
        ttl = Optional.of(Duration.ofMillis(Math.max(1, deadline - state.time().millis())));
      }
      entries.accept(key.array(), value.toByteArray(), ttl);
    };
  }
}
