package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.statemachine.DaemonThreads;
import io.ratiskv.statemachine.TaskMonitor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Syncs a snapshot file in small steps while it arrives. The operating system would write hundreds
 * of megabytes at once, and every other fsync on that disk would wait for them.
 *
 * <p>Another thread syncs, because the responses to the chunks replace those to heartbeats. Not
 * thread-safe.
 */
final class Writeback {
  static final long STEP_BYTES = 4 << 20;

  /** Beyond this many bytes that wait for the next sync, the disk paces the transfer. */
  static final long PACED_BYTES = 4 * STEP_BYTES;

  private final Path file;
  private final Executor syncing;

  /** The latest sync. After a failure, all later ones fail too. */
  private CompletableFuture<?> latest = CompletableFuture.completedFuture(true);

  private long unsyncedBytes;

  Writeback(Path file) {
    this(file, DaemonThreads.pool("kv-writeback", 1));
  }

  Writeback(Path file, Executor syncing) {
    this.file = file;
    this.syncing = syncing;
  }

  /** Counts bytes that were added to the file, and starts a sync if one is due. Never blocks. */
  void written(long bytes) {
    unsyncedBytes += bytes;
    if (unsyncedBytes >= STEP_BYTES && latest.isDone()) {
      unsyncedBytes = 0;
      latest = latest.thenCompose(synced -> TaskMonitor.runAsync(this::sync, syncing));
    }
  }

  /**
   * Waits for the sync in progress if the disk has fallen behind. Otherwise each sync would take
   * longer than the one before, and the leader gets no response during the last one.
   */
  void pace(Duration atMost) throws InterruptedException {
    if (unsyncedBytes >= PACED_BYTES) {
      try {
        var unused = latest.get(atMost.toNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | TimeoutException e) {
        // The next check reports a failure, and the next chunk waits again.
      }
    }
  }

  private void sync() {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Checks that no sync has failed, before the next chunk is written. Linux reports a lost write
   * only once, so the install's own fsync would succeed.
   *
   * @param isLast whether that chunk completes the file; this then waits for a sync in progress
   */
  void check(boolean isLast) throws IOException, InterruptedException {
    try {
      if (isLast || latest.isDone()) {
        var unused = latest.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot sync the snapshot " + file + ": " + e.getMessage(), e);
    }
  }
}
