package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.DurationWords;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * The retention that a directory remembers. It is the name of an empty file, so that changing it
 * needs no rename and no data block, and no failure can leave a part of it. An interrupted change
 * leaves two such files, of which the longer retention counts.
 */
public final class Retention {
  private static final Duration DEFAULT = Duration.ofDays(7);
  private static final String PREFIX = "keep-";

  private Retention() {}

  /**
   * Returns the retention for a start without {@code --keep}: the remembered one, or else the
   * default.
   *
   * @param directory need not exist
   * @throws CommandException if none is remembered, and the default would prune something
   */
  public static Duration of(Path directory, Instant now) throws IOException {
    if (Files.notExists(directory)) {
      return DEFAULT;
    }
    List<Duration> remembered = read(directory);
    if (!remembered.isEmpty()) {
      return Collections.max(remembered);
    }
    List<FullBackup> backups = BackupDirectory.list(directory).backups();
    if (Pruning.countUnneeded(backups, now.minus(DEFAULT)) > 0) {
      Instant oldest = backups.get(0).time();
      throw new CommandException(
          ExitCode.USAGE,
          ("%s has no record of its retention, and reaches back to %s, so the default of %s would"
                  + " delete points. Start it once with --keep; --keep %dd deletes nothing now")
              .formatted(
                  directory,
                  oldest,
                  DurationWords.of(DEFAULT),
                  Duration.between(oldest, now).toDays() + 1));
    }
    return DEFAULT;
  }

  /** Makes a directory remember a retention, durably. The caller must hold its lock. */
  static void store(Path directory, Duration keep) throws IOException {
    List<Duration> earlier = read(directory);
    if (earlier.equals(List.of(keep))) {
      return;
    }
    DurableFiles.write(file(directory, keep), out -> {});
    DurableFiles.forceDirectory(directory);
    for (Duration other : earlier) {
      if (!other.equals(keep)) {
        Files.deleteIfExists(file(directory, other));
      }
    }
    DurableFiles.forceDirectory(directory);
  }

  private static Path file(Path directory, Duration keep) {
    return directory.resolve(PREFIX + keep.toMillis() + "ms");
  }

  private static List<Duration> read(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches(PREFIX + "[1-9]\\d{0,17}ms"))
          .map(name -> Duration.ofMillis(Long.parseLong(name.replaceAll("\\D", ""))))
          .toList();
    }
  }
}
