package io.ratiskv.cli.continuous;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What each file of a running backup holds. A file is read again whenever its attributes change,
 * and only its content decides whether it is damaged. The files before the newest full backup at
 * the start are trusted until they change or are needed. Not thread-safe.
 */
final class CheckedFiles {
  /** The attributes that change when a file is written or replaced. */
  record Stamp(long bytes, FileTime modified, @Nullable Object key) {
    static Stamp of(Path file) throws IOException {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return new Stamp(found.size(), found.lastModifiedTime(), found.fileKey());
    }
  }

  private enum State {
    TRUSTED,
    INTACT,
    /** Something corrupt or torn follows the last entry. */
    DAMAGED
  }

  private record Content(Stamp stamp, long lastIndex, State state) {}

  private final Path directory;
  private final Consumer<String> warnings;
  private final Map<Path, Content> backups = new TreeMap<>();
  private final Map<Path, Content> logs = new TreeMap<>();
  private final List<Long> losses = new ArrayList<>();

  /** Lists the files without reading them. */
  CheckedFiles(BackupDirectory start, Consumer<String> warnings) throws IOException {
    this.directory = start.path();
    this.warnings = warnings;
    for (FullBackup backup : start.backups()) {
      backups.put(
          backup.path(), new Content(Stamp.of(backup.path()), backup.index(), State.TRUSTED));
    }
    for (int i = 1; i < start.logs().size(); i++) {
      Path path = start.logs().get(i - 1).path();
      logs.put(
          path, new Content(Stamp.of(path), start.logs().get(i).firstIndex() - 1, State.TRUSTED));
    }
  }

  /**
   * Reads what has changed, reports each loss, and sets corrupt full backups aside.
   *
   * @param verifiesNewest false to read only the header of a trusted newest full backup
   * @return the remaining files
   */
  BackupDirectory scan(long epoch, boolean verifiesNewest) throws IOException {
    List<FullBackup> listed = BackupDirectory.list(directory).backups();
    long newest = -1;
    for (int i = listed.size() - 1; i >= 0; i--) {
      if (scanBackup(listed.get(i), epoch, newest < 0, verifiesNewest)) {
        newest = Math.max(newest, listed.get(i).index());
      }
    }
    BackupDirectory now = BackupDirectory.list(directory);
    int unneeded = now.logs().size() - (newest < 0 ? 1 : now.logsFrom(newest + 1).size());
    for (int i = 0; i < now.logs().size(); i++) {
      scanLog(now.logs().get(i), epoch, i >= unneeded);
    }
    dropMissing(backups, now.backups().stream().map(FullBackup::path));
    dropMissing(logs, now.logs().stream().map(LogFile::path));
    return now;
  }

  /** Returns whether a full backup is usable. */
  private boolean scanBackup(FullBackup backup, long epoch, boolean isNewest, boolean verifies)
      throws IOException {
    Path path = backup.path();
    Stamp stamp = Stamp.of(path);
    Content known = backups.get(path);
    boolean isSame = known != null && known.stamp().equals(stamp);
    if (isSame && (!isNewest || requireNonNull(known).state() == State.INTACT)) {
      return true;
    }
    boolean readsAll = verifies || !isSame;
    try {
      backup.checkIdentity(
          readsAll ? SnapshotReader.check(path) : SnapshotReader.header(path), epoch);
      backups.put(
          path, new Content(stamp, backup.index(), readsAll ? State.INTACT : State.TRUSTED));
      return true;
    } catch (CorruptSnapshotException e) {
      warnings.accept(e.getMessage() + "; it was renamed to " + BackupDirectory.setAside(path));
      backups.remove(path);
      losses.add(backup.index());
      return false;
    }
  }

  private void scanLog(LogFile log, long epoch, boolean isNeeded) throws IOException {
    Stamp stamp = Stamp.of(log.path());
    Content known = logs.get(log.path());
    boolean isSame = known != null && known.stamp().equals(stamp);
    if (isSame && (!isNeeded || requireNonNull(known).state() != State.TRUSTED)) {
      return;
    }
    long lastIndex = log.firstIndex() - 1;
    State state = State.INTACT;
    try (LogFile.Reader reader = log.open()) {
      reader.checkEpoch(epoch);
      for (LogRecord found = reader.next(); found != null; found = reader.next()) {
        lastIndex = found.frame().lastIndex();
      }
      state = reader.tear() == null ? state : State.DAMAGED;
    } catch (DamagedLogException e) {
      state = State.DAMAGED;
    }
    logs.put(log.path(), new Content(stamp, lastIndex, state));
    if (known != null && !isSame && lastIndex < known.lastIndex()) {
      warnings.accept(
          log.path() + " was truncated or altered: it has no intact entry after " + lastIndex);
      losses.add(known.lastIndex());
    }
  }

  private void dropMissing(Map<Path, Content> known, Stream<Path> listed) {
    NavigableMap<Path, Content> missing = new TreeMap<>(known);
    listed.forEach(missing::remove);
    known.keySet().removeAll(missing.keySet());
    missing.values().forEach(each -> losses.add(each.lastIndex()));
    if (!missing.isEmpty()) {
      String others =
          missing.size() == 1 ? "" : ", with " + Count.of(missing.size() - 1, "later file");
      warnings.accept(missing.firstKey() + " was deleted or moved" + others);
    }
  }

  /** Returns the former last entry of each file that has lost data since the last call. */
  List<Long> takeLosses() {
    List<Long> taken = List.copyOf(losses);
    losses.clear();
    return taken;
  }

  /** Records a new full backup that was verified while it had a stamp. */
  void add(FullBackup backup, Stamp stamp) {
    backups.put(backup.path(), new Content(stamp, backup.index(), State.INTACT));
  }

  /** Records that the backup itself has removed a file. */
  void forget(Path file) {
    backups.remove(file);
    logs.remove(file);
  }

  /** Returns the last entry that a replay from a full backup reaches, in a scanned directory. */
  long reach(BackupDirectory scanned, long backupIndex) {
    long reach = backupIndex;
    for (LogFile log : scanned.logsFrom(backupIndex + 1)) {
      if (log.firstIndex() <= reach + 1) {
        reach = Math.max(backupIndex, requireNonNull(logs.get(log.path())).lastIndex());
      }
    }
    return reach;
  }

  /** Returns whether a scanned directory has all that a copy had written before the scan. */
  boolean has(BackupDirectory scanned, LogCopy.Position position) {
    List<LogFile> files = scanned.logs();
    Content last = files.isEmpty() ? null : logs.get(files.getLast().path());
    FullBackup newest = scanned.newestBackup();
    if ((last == null ? -1 : last.lastIndex()) < position.lastIndex()
        || (newest == null ? -1 : newest.index()) != position.backupIndex()) {
      return false;
    }
    return (last == null || last.state() != State.DAMAGED || position.endsInDamage())
        && reach(scanned, position.runStart() - 1) >= position.lastIndex();
  }
}
