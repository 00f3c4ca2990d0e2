package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.cli.continuous.LogFormat.Frame;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks the files of a continuous backup, and finds what they can restore without a replay. */
public final class Inventory {
  /**
   * A state at the end of a range.
   *
   * @param version its version; can be too low if the backup was catching up
   * @param millis its time in milliseconds since 1970; 0 if that is unknown
   */
  public record Bound(long index, long version, long millis) {
    @Override
    public String toString() {
      return "version " + version + (millis == 0 ? "" : " (" + Point.format(millis) + ")");
    }
  }

  /** A full backup and the log after it, which can restore every state between the two bounds. */
  public record Range(Bound first, Bound last) {}

  /**
   * Points that cannot be restored.
   *
   * @param before the next restorable state; null if no full backup follows
   */
  public record Gap(Bound after, @Nullable Bound before) {}

  /** Consecutive intact entries. */
  private record Run(long firstIndex, Bound last) {}

  private final long epoch;
  private final List<Run> runs = new ArrayList<>();
  private final List<Range> ranges = new ArrayList<>();

  /** The faults, by the first entry that they affect. */
  private final NavigableMap<Long, String> faults = new TreeMap<>();

  /** Describes a torn record at the end of the newest log file; null if there is none. */
  private @Nullable String tear;

  private Inventory(long epoch) {
    this.epoch = epoch;
  }

  /** Reads and verifies all files. */
  public static Inventory of(BackupDirectory directory, LongSteps steps) throws IOException {
    return of(directory, directory.backups(), directory.logs(), steps);
  }

  /**
   * Reads some of the files.
   *
   * @param steps null to read only the headers of the backups
   */
  static Inventory of(
      BackupDirectory directory,
      List<FullBackup> backups,
      List<LogFile> logs,
      @Nullable LongSteps steps)
      throws IOException {
    Inventory inventory = new Inventory(directory.epoch().orElse(0));
    inventory.readLogs(logs, backups.isEmpty() ? Long.MAX_VALUE : backups.get(0).index());
    for (FullBackup backup : backups) {
      inventory.readBackup(backup, steps);
    }
    return inventory;
  }

  /** Describes the loss through a torn record, which ends the log after a state. */
  public static String describeTear(String tear, Bound reached) {
    return ("%s, so the log ends at %s. The cluster may have acknowledged the writes of that record."
            + " If it still has them, a restarted backup copies them again")
        .formatted(tear, reached);
  }

  public long epoch() {
    return epoch;
  }

  /** Returns the restorable ranges, oldest first. */
  public List<Range> ranges() {
    return ranges;
  }

  /** Returns the gaps between the ranges and after the last one, oldest first. */
  public List<Gap> gaps() {
    List<Gap> gaps = new ArrayList<>();
    for (int i = 0; i < ranges.size(); i++) {
      Bound end = ranges.get(i).last();
      Bound next = i + 1 < ranges.size() ? ranges.get(i + 1).first() : null;
      // A full backup commits one entry without a change, and can arrive before that entry does.
      if (next == null
          ? lastIndex() > end.index()
          : (next.index() > end.index() + 1 || next.version() > end.version())) {
        gaps.add(new Gap(end, next));
      }
    }
    return gaps;
  }

  /** Describes each missing, truncated or corrupt file. A gap is no fault. */
  public List<String> faults() {
    return List.copyOf(faults.values());
  }

  /**
   * Describes the torn record at the end of the log; null if there is none. A power failure can
   * leave it, but so can damage to a synced record. It is not among the {@link #faults()}.
   */
  public @Nullable String tear() {
    return tear;
  }

  /** Describes the faults that begin within a span of entries, both inclusive. */
  List<String> faults(long firstIndex, long lastIndex) {
    return List.copyOf(faults.subMap(firstIndex, true, lastIndex, true).values());
  }

  /** Returns the index of the last intact entry; -1 if there is none. */
  long lastIndex() {
    return runs.isEmpty() ? -1 : runs.getLast().last().index();
  }

  private void readLogs(List<LogFile> logs, long oldestBackupIndex) throws IOException {
    // What is wrong with the end of a file matters only if the next file does not supersede it.
    String damage = null;
    String after = "";
    for (LogFile file : logs) {
      long lastIndex = runs.isEmpty() ? oldestBackupIndex : lastIndex();
      tear = null;
      try (LogFile.Reader reader = file.open()) {
        reader.checkEpoch(epoch);
        long previousIndex = reader.header().previousIndex();
        if (previousIndex > lastIndex) {
          String missing =
              "the entries %d to %d are missing: %sa file before %s was deleted"
                  .formatted(lastIndex + 1, previousIndex, after, file.path());
          addFault(lastIndex + 1, damage == null ? missing : damage);
        }
        damage = null;
        after = file.path() + " is truncated, or ";
        for (LogRecord found = reader.next(); found != null; found = reader.next()) {
          add(found.frame());
        }
        tear = reader.tear();
        after = tear == null ? after : tear + ", or ";
      } catch (DamagedLogException e) {
        damage = damage == null ? e.getMessage() : damage + "; " + e.getMessage();
      }
    }
    if (damage != null) {
      addFault(lastIndex() + 1, damage);
    }
  }

  private void addFault(long index, String fault) {
    faults.merge(index, fault, (one, other) -> one + "; " + other);
  }

  private void add(Frame frame) {
    Run run = new Run(frame.firstIndex(), new Bound(frame.firstIndex() - 1, 0, 0));
    if (!runs.isEmpty() && frame.firstIndex() <= lastIndex() + 1) {
      run = runs.removeLast();
    }
    Bound last =
        new Bound(
            frame.lastIndex(),
            Math.max(frame.version(), run.last().version()),
            frame.millis() == 0 ? run.last().millis() : frame.millis());
    runs.add(new Run(run.firstIndex(), last));
  }

  private void readBackup(FullBackup backup, @Nullable LongSteps steps) throws IOException {
    SnapshotSummary summary;
    try {
      summary = steps == null ? backup.header() : steps.verify(backup.path());
    } catch (CorruptSnapshotException e) {
      addFault(backup.index(), String.valueOf(e.getMessage()));
      return;
    }
    if (summary == null || summary.epoch() != epoch || summary.index() != backup.index()) {
      addFault(backup.index(), backup.path() + " is corrupt, renamed or from another epoch");
      return;
    }
    Bound first = new Bound(backup.index(), summary.version(), backup.time().toEpochMilli());
    Bound last = first;
    for (Run run : runs) {
      Bound end = run.last();
      if (run.firstIndex() <= first.index() + 1 && end.index() > first.index()) {
        last = new Bound(end.index(), Math.max(end.version(), first.version()), end.millis());
      }
    }
    if (!ranges.isEmpty() && ranges.getLast().last().index() >= first.index()) {
      // The earlier range already ends where this backup's log does.
      return;
    }
    ranges.add(new Range(first, last));
  }
}
