package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.Count;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Deletes the oldest files of a continuous backup. Not thread-safe. */
final class Pruning {
  private final DirectoryWatch watch;
  private final Consumer<String> notes;

  /** Remembered so that each is read and reported once. */
  private final Set<FullBackup> corrupt = new HashSet<>();

  Pruning(DirectoryWatch watch, Consumer<String> notes) {
    this.watch = watch;
    this.notes = notes;
  }

  /**
   * Deletes what precedes the newest intact full backup that was complete at a time. Every point
   * from that time on is restored from that backup or from a later one.
   */
  void before(Instant oldestPoint, BackupDirectory directory, long epoch) throws IOException {
    List<FullBackup> backups = directory.backups();
    corrupt.retainAll(backups);
    int kept = countUnneeded(backups, oldestPoint);
    while (kept > 0 && !isIntact(backups.get(kept), epoch)) {
      kept--;
    }
    if (kept == 0) {
      return;
    }
    // Backups go first, so that an interruption leaves none without its log.
    watch.delete(backups.subList(0, kept).stream().map(FullBackup::path).toList());
    FullBackup oldest = backups.get(kept);
    // The backup's own last entry stays, because a search for a time needs the entry before it.
    List<LogFile> logs = directory.logs();
    int unneeded = logs.size() - directory.logsFrom(oldest.index()).size();
    watch.delete(logs.subList(0, unneeded).stream().map(LogFile::path).toList());
    List<Path> aside = directory.corruptBefore(oldest.index());
    watch.delete(aside);
    notes.accept(
        "pruned %s and %s%s: the points before %s (%s) are no longer restorable"
            .formatted(
                Count.of(kept, "full backup"),
                Count.of(unneeded, "log file"),
                aside.isEmpty() ? "" : ", and " + Count.of(aside.size(), "corrupt file"),
                oldest.time(),
                oldest.path().getFileName()));
  }

  /** Returns how many of the oldest backups no point from a time on needs, if all are intact. */
  static int countUnneeded(List<FullBackup> backups, Instant oldestPoint) {
    int count = 0;
    // After a clock went backwards, a later backup can have an earlier time.
    while (count + 1 < backups.size() && !backups.get(count + 1).time().isAfter(oldestPoint)) {
      count++;
    }
    return count;
  }

  /** Verifies a backup, unless it is known to be corrupt. */
  private boolean isIntact(FullBackup backup, long epoch) throws IOException {
    try {
      if (!corrupt.contains(backup)) {
        backup.checkIdentity(SnapshotReader.check(backup.path()), epoch);
      }
    } catch (CorruptSnapshotException e) {
      notes.accept("warning: " + e.getMessage());
      corrupt.add(backup);
    }
    return !corrupt.contains(backup);
  }
}
