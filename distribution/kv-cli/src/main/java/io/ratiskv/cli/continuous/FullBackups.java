package io.ratiskv.cli.continuous;

import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.ratis.storage.BackupFile;
import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.statemachine.LongSteps;
import io.ratiskv.statemachine.SnapshotFile;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Takes the full backups of a continuous backup when they are due, and prunes its directory. */
final class FullBackups {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final Duration LISTING_INTERVAL = Duration.ofMinutes(1);
  private static final long MIN_LOG_BYTES = 1L << 30;
  private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(5);

  /** Each attempt can cost the leader a snapshot. */
  private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(10);

  private final ContinuousBackup.Options options;
  private final Consumer<String> notes;
  private final BiConsumer<Path, SnapshotSummary> onWritten;
  private final LogCopy copy;
  private final Supplier<List<String>> servers;
  private final Pruning pruning;

  /**
   * Creates the task.
   *
   * @param servers returns the endpoints that currently serve the log
   */
  FullBackups(
      ContinuousBackup.Options options,
      Consumer<String> notes,
      BiConsumer<Path, SnapshotSummary> onWritten,
      LogCopy copy,
      Supplier<List<String>> servers) {
    this.options = options;
    this.notes = notes;
    this.onWritten = onWritten;
    this.copy = copy;
    this.servers = servers;
    this.pruning = new Pruning(this::warn);
  }

  /** Runs until the thread is interrupted. */
  void run() throws IOException, InterruptedException {
    List<FullBackup> backups = BackupDirectory.list(options.directory()).backups();
    if (!backups.isEmpty() && !pruning.isIntact(backups.get(backups.size() - 1))) {
      copy.backupIsCorrupt();
    }
    Duration retryDelay = FIRST_RETRY_DELAY;
    while (true) {
      try {
        check();
        retryDelay = FIRST_RETRY_DELAY;
        awaitNextCheck();
      } catch (IOException | UncheckedIOException | KvException | CommandException e) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        warn(
            "no full backup was taken; the next attempt is in %d s: %s"
                .formatted(retryDelay.toSeconds(), e.getMessage()));
        Thread.sleep(retryDelay.toMillis());
        retryDelay = Collections.min(List.of(retryDelay.multipliedBy(2), MAX_RETRY_DELAY));
      }
    }
  }

  private void awaitNextCheck() throws InterruptedException {
    Duration wait = Collections.min(List.of(LISTING_INTERVAL, options.maxAge().dividedBy(4)));
    long start = System.nanoTime();
    do {
      Thread.sleep(CHECK_INTERVAL.toMillis());
    } while (copy.isRestorable() && System.nanoTime() - start < wait.toNanos());
  }

  private void check() throws IOException {
    List<String> serving = servers.get();
    if (serving.isEmpty() || copy.nextIndex() == 0) {
      return;
    }
    BackupDirectory directory = BackupDirectory.list(options.directory());
    // Both clocks must agree that a point is old: this machine's, and the leader's.
    long nowMillis = Math.min(System.currentTimeMillis(), copy.leaderMillis());
    pruning.before(Instant.ofEpochMilli(nowMillis).minus(options.keep()), directory);
    if (!copy.isRestorable() || isDue(directory)) {
      take(serving);
    }
  }

  private boolean isDue(BackupDirectory directory) {
    if (directory.backups().isEmpty()) {
      return true;
    }
    FullBackup newest = directory.backups().get(directory.backups().size() - 1);
    long logBytes =
        directory.logsFrom(newest.index() + 1).stream()
            .mapToLong(log -> log.path().toFile().length())
            .sum();
    return Duration.between(newest.time(), Instant.now()).abs().compareTo(options.maxAge()) >= 0
        || logBytes > Math.max(MIN_LOG_BYTES, newest.path().toFile().length());
  }

  private void take(List<String> serving) throws IOException {
    Path partial = options.directory().resolve(BackupDirectory.PARTIAL + "full");
    try (LeaderCalls leader = new LeaderCalls(serving, options.timeout(), options.tls())) {
      SnapshotSummary summary = leader.call((admin, endpoint) -> write(partial, admin, endpoint));
      if (!copy.admits(summary.epoch())) {
        throw new IOException("the leader belongs to another cluster");
      }
      Path file =
          BackupDirectory.newBackup(options.directory(), summary.index(), Instant.now()).path();
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceParent(file);
      copy.backupWritten(summary.index());
      onWritten.accept(file, summary);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private SnapshotSummary write(Path file, KvAdmin admin, String endpoint) {
    try {
      checkSpace(admin.status(endpoint).data());
      return BackupFile.write(
          file,
          out -> {
            var unused = admin.backup(endpoint, out);
          },
          new LongSteps(notes));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** A backup that cannot fit would cost the leader a snapshot, and take the log's last space. */
  private void checkSpace(ServerStatus.Data data) throws IOException {
    long needed = SnapshotFile.estimateLength(data.keys(), data.bytes());
    long free = Files.getFileStore(options.directory()).getUsableSpace();
    if (free < needed) {
      throw new IOException(
          "it needs about %d bytes, but %s has only %d free: add space, or lower --keep"
              .formatted(needed, options.directory(), free));
    }
  }

  private void warn(String problem) {
    notes.accept("warning: " + problem);
  }
}
