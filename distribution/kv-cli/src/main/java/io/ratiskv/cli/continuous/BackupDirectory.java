package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFormat.Header;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files that the directory of a continuous backup had when it was listed, oldest first. */
public final class BackupDirectory {
  static final String LOCK = "backup.lock";

  /** The start of the name of a file that is not complete yet. */
  static final String PARTIAL = "backup.partial.";

  private static final Pattern BACKUP = Pattern.compile("backup-(\\d{18})-(\\d{8}T\\d{6}Z)");
  private static final Pattern LOG = Pattern.compile("log-(\\d{18})");
  private static final Pattern CORRUPT =
      Pattern.compile("(?:backup|log)-(\\d{18})(?:-\\w+)?\\.corrupt");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final Path path;
  private final List<FullBackup> backups = new ArrayList<>();
  private final List<LogFile> logs = new ArrayList<>();

  /** The files that were set aside, with the index in their names. */
  private final Map<Path, Long> corrupt = new TreeMap<>();

  private BackupDirectory(Path path) {
    this.path = path;
  }

  /** Lists a directory. Files with other names are ignored. */
  public static BackupDirectory list(Path path) throws IOException {
    BackupDirectory directory = new BackupDirectory(path);
    try (Stream<Path> files = Files.list(path)) {
      files.sorted().forEach(directory::add);
    }
    return directory;
  }

  private void add(Path file) {
    Matcher backup = BACKUP.matcher(file.getFileName().toString());
    Matcher log = LOG.matcher(file.getFileName().toString());
    Matcher aside = CORRUPT.matcher(file.getFileName().toString());
    if (aside.matches()) {
      corrupt.put(file, Long.parseLong(aside.group(1)));
    } else if (log.matches()) {
      logs.add(new LogFile(file, Long.parseLong(log.group(1))));
    } else if (backup.matches()) {
      try {
        Instant time = TIME.parse(backup.group(2), Instant::from);
        backups.add(new FullBackup(file, Long.parseLong(backup.group(1)), time));
      } catch (DateTimeParseException e) {
        // The name is not one of ours.
      }
    }
  }

  /** Returns whether a path is a directory that a continuous backup has used. */
  public static boolean isAt(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return false;
    }
    BackupDirectory directory = list(path);
    return !directory.backups.isEmpty()
        || !directory.logs.isEmpty()
        || Files.exists(path.resolve(LOCK));
  }

  /** Returns the name for a full backup that is complete now. */
  static FullBackup newBackup(Path directory, long index, Instant now) {
    Instant time = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    String name = String.format(Locale.ROOT, "backup-%018d-%s", index, TIME.format(time));
    return new FullBackup(directory.resolve(name), index, time);
  }

  static LogFile newLog(Path directory, long firstIndex) {
    return new LogFile(
        directory.resolve(String.format(Locale.ROOT, "log-%018d", firstIndex)), firstIndex);
  }

  /** Renames a corrupt file so that no replay uses it, and returns its new name. */
  static String setAside(Path file) throws IOException {
    String name = file.getFileName() + ".corrupt";
    Files.move(file, file.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
    return name;
  }

  /** Returns the files that were set aside, and have a lower index in their names. */
  List<Path> corruptBefore(long index) {
    return corrupt.entrySet().stream()
        .filter(each -> each.getValue() < index)
        .map(Map.Entry::getKey)
        .toList();
  }

  Path path() {
    return path;
  }

  List<FullBackup> backups() {
    return backups;
  }

  /** Returns the full backup from which the end of the log is restored; null if there is none. */
  @Nullable FullBackup newestBackup() {
    return backups.isEmpty() ? null : backups.getLast();
  }

  List<LogFile> logs() {
    return logs;
  }

  /** Returns the log file that would have an entry, and all later ones. */
  List<LogFile> logsFrom(long index) {
    int first = 0;
    while (first + 1 < logs.size() && logs.get(first + 1).firstIndex() <= index) {
      first++;
    }
    return logs.subList(first, logs.size());
  }

  /** Returns the cluster's epoch, from the oldest readable file; empty if there is none. */
  OptionalLong epoch() throws IOException {
    for (FullBackup backup : backups) {
      SnapshotSummary header = backup.header();
      if (header != null) {
        return OptionalLong.of(header.epoch());
      }
    }
    for (LogFile log : logs) {
      Header header = log.header();
      if (header != null) {
        return OptionalLong.of(header.epoch());
      }
    }
    return OptionalLong.empty();
  }
}
