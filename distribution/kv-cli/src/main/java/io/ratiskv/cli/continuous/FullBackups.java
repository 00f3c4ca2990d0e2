package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the full backups of a continuous backup when they are due, and prunes its directory. It
 * changes the directory only while a server confirms the copied history. Not thread-safe.
 */
final class FullBackups {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final Duration LISTING_INTERVAL = Duration.ofMinutes(1);
  private static final long MIN_LOG_BYTES = 1L << 30;
  private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(5);

  /** Each attempt can cost the leader a snapshot. */
  private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(10);

  /** The source of full backups. */
  interface Download {
    /** Writes and verifies a backup that has every entry that was committed before this call. */
    SnapshotSummary to(Path file) throws IOException;
  }

  /** A backup that waits until a server with the copied history has reached it. */
  private record Pending(SnapshotSummary summary, CheckedFiles.Stamp stamp, long startNanos) {}

  private final ContinuousBackup.Options options;
  private final Consumer<String> notes;
  private final BiConsumer<Path, SnapshotSummary> onWritten;
  private final LogCopy copy;
  private final BackupClock clock;
  private final DirectoryWatch watch;
  private final Download download;
  private final Pruning pruning;
  private final Path partial;
  private Duration retryDelay = FIRST_RETRY_DELAY;
  private long listedNanos;
  private boolean hasStoredRetention;
  private @Nullable Pending pending;

  FullBackups(
      ContinuousBackup.Options options,
      LogSource.Shared shared,
      DirectoryWatch watch,
      Download download,
      BiConsumer<Path, SnapshotSummary> onWritten) {
    this.options = options;
    this.notes = shared.notes();
    this.copy = shared.copy();
    this.clock = shared.clock();
    this.watch = watch;
    this.download = download;
    this.onWritten = onWritten;
    this.pruning = new Pruning(watch, notes);
    this.partial = options.directory().resolve(BackupDirectory.PARTIAL + "full");
    this.listedNanos = clock.nanos();
  }

  /**
   * Does what is due, and returns the time until the next call.
   *
   * @throws CommandException if the cluster has another history
   */
  Duration step() throws InterruptedException {
    try {
      if (pending == null) {
        check();
      }
      if (pending != null) {
        publish(pending);
      }
      return CHECK_INTERVAL;
    } catch (IOException | UncheckedIOException e) {
      discard();
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      Duration delay = retryDelay;
      notes.accept(
          "warning: no full backup was taken; the next attempt is in %d s: %s"
              .formatted(delay.toSeconds(), e.getMessage()));
      retryDelay = Collections.min(List.of(delay.multipliedBy(2), MAX_RETRY_DELAY));
      listedNanos = clock.nanos() - LISTING_INTERVAL.toNanos();
      return delay;
    }
  }

  /** Deletes a backup that is not published. If that fails, the next start deletes it. */
  void discard() {
    pending = null;
    var _ = partial.toFile().delete();
  }

  private void check() throws IOException {
    Confirmations servers = copy.confirmations();
    if (servers.isInDoubt()) {
      notes.accept(
          "warning: no server has reached the end of this backup; comparing it with a full backup");
      take();
      return;
    }
    if (servers.isConfirmed() && !hasStoredRetention) {
      storeRetention();
    }
    Duration interval = Collections.min(List.of(LISTING_INTERVAL, options.maxAge().dividedBy(4)));
    if (!servers.isConfirmed()
        || (copy.isRestorable() && !clock.hasPassed(interval, listedNanos))) {
      return;
    }
    listedNanos = clock.nanos();
    watch.check();
    if (copy.position() == null) {
      throw new IOException(options.directory() + " is not usable");
    }
    if (copy.nextIndex() == 0) {
      // The log must begin before the full backup ends.
      return;
    }
    // Again, in case that has failed, or the file was deleted.
    storeRetention();
    BackupDirectory directory = BackupDirectory.list(options.directory());
    // Both clocks must agree that a point is old: this machine's, and the leader's.
    Instant now = Collections.min(List.of(clock.now(), Instant.ofEpochMilli(copy.leaderMillis())));
    pruning.before(now.minus(options.keep()), directory, copy.epoch());
    if (!copy.isRestorable() || isDue(directory)) {
      take();
    } else {
      retryDelay = FIRST_RETRY_DELAY;
    }
  }

  /** A failure must not prevent pruning, because that may be what frees a full disk. */
  private void storeRetention() {
    hasStoredRetention = true;
    try {
      Retention.store(options.directory(), options.keep());
    } catch (IOException | UncheckedIOException e) {
      if (!Thread.currentThread().isInterrupted()) {
        notes.accept(
            "warning: cannot record the retention in %s, and will keep trying. Until then, give --keep at every start: %s"
                .formatted(options.directory(), e));
      }
    }
  }

  private boolean isDue(BackupDirectory directory) {
    FullBackup newest = directory.newestBackup();
    if (newest == null) {
      return true;
    }
    long logBytes =
        directory.logsFrom(newest.index() + 1).stream()
            .mapToLong(log -> log.path().toFile().length())
            .sum();
    return Duration.between(newest.time(), clock.now()).abs().compareTo(options.maxAge()) >= 0
        || logBytes > Math.max(MIN_LOG_BYTES, newest.path().toFile().length());
  }

  private void take() throws IOException {
    KnownHistory before = copy.history();
    SnapshotSummary summary = download.to(partial);
    if (!copy.admits(summary.epoch())) {
      throw new IOException("the leader belongs to another cluster");
    }
    if (before.isAheadOf(summary)) {
      discard();
      throw copy.diverged(
          "the leader (entry %d, version %d) lacks some of what %s has (entry %d, version %d)"
              .formatted(
                  summary.index(),
                  summary.version(),
                  options.directory(),
                  before.index(),
                  before.version()));
    }
    copy.confirmations().resetIndex();
    pending = new Pending(summary, CheckedFiles.Stamp.of(partial), clock.nanos());
  }

  /** The leader may have been reset just before the download, and have passed the copy since. */
  private void publish(Pending backup) throws IOException {
    if (copy.history().backup() == null
        || copy.confirmations().index() >= backup.summary().index()) {
      Path file = watch.publish(partial, backup.summary(), backup.stamp());
      pending = null;
      retryDelay = FIRST_RETRY_DELAY;
      onWritten.accept(file, backup.summary());
    } else if (clock.hasPassed(MAX_RETRY_DELAY, backup.startNanos())) {
      throw new IOException("no server has confirmed that it continues the copied log");
    }
  }
}
