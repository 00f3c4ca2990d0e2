package io.ratiskv.cli.continuous;

import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Deletes the oldest files of a continuous backup. Not thread-safe. */
final class Pruning {
  private final Consumer<String> warnings;

  /** Remembered so that each is read and reported once. */
  private final Set<FullBackup> corrupt = new HashSet<>();

  Pruning(Consumer<String> warnings) {
    this.warnings = warnings;
  }

  /**
   * Deletes what precedes the newest intact full backup that was complete at a time. Every point
   * from that time on is restored from that backup or from a later one.
   */
  void before(Instant oldestPoint, BackupDirectory directory) throws IOException {
    List<FullBackup> backups = directory.backups();
    corrupt.retainAll(backups);
    int kept = 0;
    // After a clock went backwards, a later backup can have an earlier time.
    while (kept + 1 < backups.size() && !backups.get(kept + 1).time().isAfter(oldestPoint)) {
      kept++;
    }
    while (kept > 0 && !isIntact(backups.get(kept))) {
      kept--;
    }
    if (kept == 0) {
      return;
    }
    // Backups go first, so that an interruption leaves none without its log.
    for (FullBackup backup : backups.subList(0, kept)) {
      Files.deleteIfExists(backup.path());
    }
    DurableFiles.forceDirectory(directory.path());
    // The backup's own last entry stays, because a search for a time needs the entry before it.
    List<LogFile> logs = directory.logs();
    int needed = directory.logsFrom(backups.get(kept).index()).size();
    for (LogFile log : logs.subList(0, logs.size() - needed)) {
      Files.deleteIfExists(log.path());
    }
  }

  /** Verifies a backup, unless it is known to be corrupt. */
  boolean isIntact(FullBackup backup) throws IOException {
    try {
      if (!corrupt.contains(backup)) {
        var unused = SnapshotReader.check(backup.path());
      }
    } catch (CorruptSnapshotException e) {
      warnings.accept(e.getMessage());
      corrupt.add(backup);
    }
    return !corrupt.contains(backup);
  }
}
