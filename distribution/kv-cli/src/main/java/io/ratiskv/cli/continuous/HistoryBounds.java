package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.continuous.Inventory.Range;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Checks the two points of a {@link History} against the directory, before any output. */
final class HistoryBounds {
  private HistoryBounds() {}

  /**
   * Locates the first point.
   *
   * @throws PointException if no full backup precedes it, or the log does not cover its time
   */
  static Limit since(BackupDirectory directory, Point since, Consumer<String> notes)
      throws IOException {
    try {
      Limit limit = Limit.of(directory, since, notes);
      var _ = BackupReplay.newestBefore(directory, limit);
      return limit;
    } catch (PointException e) {
      List<FullBackup> backups = directory.backups();
      SnapshotSummary oldest = backups.isEmpty() ? null : backups.get(0).header();
      if (oldest == null || (since.isTime() && !isBeforeStart(directory, since.number()))) {
        throw e;
      }
      throw e.withAdvice(
          "to begin where the backup does, use --since %d or leave --since out"
              .formatted(oldest.version() + 1));
    }
  }

  private static boolean isBeforeStart(BackupDirectory directory, long millis) throws IOException {
    return millis <= directory.backups().get(0).time().toEpochMilli()
        || TimeSearch.find(directory.logs(), millis).equals(TimeSearch.find(directory.logs(), 1));
  }

  /**
   * Rejects a last point that looks like a Unix time, unless the directory has such versions. As a
   * version it would select all later changes, or none in a restored cluster.
   *
   * @throws CommandException if it is rejected
   */
  static void checkUntil(BackupDirectory directory, Point until) throws IOException {
    String advice = until.unixTimeAdvice();
    List<FullBackup> backups = directory.backups();
    if (advice == null || backups.isEmpty()) {
      return;
    }
    List<LogFile> newest = directory.logsFrom(backups.getLast().index() + 1);
    List<Range> ranges = Inventory.of(directory, backups, newest, null).ranges();
    if (ranges.isEmpty()) {
      return; // The replay reports the corrupt full backups.
    }
    long first = ranges.get(0).first().version();
    long last = ranges.getLast().last().version();
    if (until.number() < first || until.number() > last) {
      throw new CommandException(
          ExitCode.USAGE,
          "--until %d is outside the backup's versions, %d to %d: %s"
              .formatted(until.number(), first, last, advice));
    }
  }
}
