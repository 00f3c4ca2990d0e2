package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Compares the directory of a running backup with what its {@link LogCopy} claims. If files are
 * lost, the copy resumes from what is left, exactly as after a restart. Full backups are added and
 * files are deleted only through this class, which tells its own changes from those of others.
 * Thread-safe.
 */
final class DirectoryWatch {
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private static final Duration STEP = Duration.ofMillis(250);

  private final Path directory;
  private final BackupLock lock;
  private final LogCopy copy;
  private final BackupClock clock;
  private final Consumer<String> warnings;
  private final CheckedFiles files;
  private long checkedNanos;
  private boolean isFailing;

  /**
   * Resumes a new copy. The newest full backup is verified only by the first {@link #step}, so that
   * its size does not delay the copying.
   *
   * @param lock must be held
   */
  DirectoryWatch(
      BackupDirectory start,
      BackupLock lock,
      LogCopy copy,
      BackupClock clock,
      Consumer<String> warnings)
      throws IOException {
    this.directory = start.path();
    this.lock = lock;
    this.copy = copy;
    this.clock = clock;
    this.warnings = warnings;
    this.files = new CheckedFiles(start, warnings);
    this.checkedNanos = clock.nanos() - INTERVAL.toNanos();
    resume(false);
  }

  /** Runs a {@link #check} if one is due, and returns the time until the next call. */
  synchronized Duration step() {
    if (clock.hasPassed(INTERVAL, checkedNanos) || (copy.position() == null && !isFailing)) {
      check();
    }
    return STEP;
  }

  /**
   * Checks the directory now. While it is unreadable, the copy claims nothing.
   *
   * @throws CommandException if the lock file is gone or was replaced
   */
  synchronized void check() {
    try {
      try {
        compare();
      } catch (NoSuchFileException e) {
        // A file has vanished between the listing and its turn.
        compare();
      }
      isFailing = false;
    } catch (IOException | UncheckedIOException e) {
      if (!isFailing && !Thread.currentThread().isInterrupted()) {
        warnings.accept("cannot check " + directory + ", and will keep trying: " + e);
      }
      isFailing = true;
    }
    copy.setReadable(!isFailing);
    checkedNanos = clock.nanos();
  }

  private void compare() throws IOException {
    if (!lock.isHeld()) {
      // Whatever is at this path now may be the disk below a volume.
      copy.suspend();
      throw new CommandException(
          ExitCode.DATA_UNUSABLE,
          directory.resolve(BackupDirectory.LOCK)
              + " is gone or was replaced, so the directory was probably unmounted, moved or"
              + " deleted. Mount it or put it back, and start the backup again");
    }
    LogCopy.Position position = copy.position();
    BackupDirectory now = files.scan(copy.epoch(), true);
    if (position == null || !files.has(now, position)) {
      now = resume(true);
      warnings.accept(
          directory + " was changed by another process; continuing from the files that it has now");
    }
    for (long lost : files.takeLosses()) {
      // The end of the log is copied again, and the copy reports it if that fails.
      if (lost < copy.nextIndex() && !isCovered(lost, now)) {
        copy.gapFound("a lost file had entry " + lost);
        break;
      }
    }
  }

  private boolean isCovered(long lost, BackupDirectory now) {
    return now.backups().stream()
        .anyMatch(backup -> backup.index() < lost && files.reach(now, backup.index()) >= lost);
  }

  private BackupDirectory resume(boolean verifiesBackup) throws IOException {
    copy.suspend();
    BackupDirectory before = BackupDirectory.list(directory);
    LogWriter writer = LogWriter.resume(before, copy.epoch(), clock, warnings);
    before.logs().stream().map(LogFile::path).filter(Files::notExists).forEach(files::forget);
    BackupDirectory now = files.scan(copy.epoch(), verifiesBackup);
    FullBackup newest = now.newestBackup();
    if (newest == null) {
      copy.resume(writer, null, -1);
    } else {
      copy.resume(writer, newest.header(), files.reach(now, newest.index()));
    }
    return now;
  }

  /**
   * Gives a full backup its final name, durably, and returns that.
   *
   * @param stamp its attributes when it was verified
   */
  synchronized Path publish(Path partial, SnapshotSummary summary, CheckedFiles.Stamp stamp)
      throws IOException {
    // Afterwards, the loss of a recent log file would no longer show.
    check();
    FullBackup backup = BackupDirectory.newBackup(directory, summary.index(), clock.now());
    Files.move(partial, backup.path(), StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceParent(backup.path());
    files.add(backup, stamp);
    copy.backupWritten(summary);
    return backup.path();
  }

  /** Deletes files in their order, durably. */
  synchronized void delete(List<Path> paths) throws IOException {
    for (Path path : paths) {
      Files.deleteIfExists(path);
      files.forget(path);
    }
    DurableFiles.forceDirectory(directory);
  }
}
