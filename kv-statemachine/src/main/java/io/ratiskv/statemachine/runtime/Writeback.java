package io.ratiskv.statemachine.runtime;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Syncs a snapshot or a backup in small steps while it grows. The operating system would write
 * hundreds of megabytes at once, and the log's fsyncs on that disk would wait for them.
 *
 * <p>Another thread syncs, so that the writer can produce the next step meanwhile. The writer must
 * still fsync the complete file. Not thread-safe.
 */
public final class Writeback {
  /** A sync starts once this many bytes wait for it. */
  public static final long STEP_BYTES = 2 << 20;

  /** The first sync is small, so that it measures the disk's latency and not its bandwidth. */
  static final long FIRST_STEP_BYTES = 256 << 10;

  /** Beyond this many bytes that wait for the next sync, the disk paces the writer. */
  static final long PACED_BYTES = 16 << 20;

  /** A stream may add {@link #PACED_BYTES} for each such part of the disk's latency. */
  static final long PACED_NANOS = 20_000_000;

  private final Path file;
  private final Executor syncing;
  private final LongSupplier nanoTime;

  /** The latest sync. After a failure, all later ones fail too. */
  private CompletableFuture<?> latest = CompletableFuture.completedFuture(true);

  private long latestStartNanos;
  private long stepBytes = STEP_BYTES;
  private long dueBytes = FIRST_STEP_BYTES;
  private long unsyncedBytes;

  /** The duration of the fastest sync; 0 until one has ended. Written by one sync at a time. */
  private volatile long latencyNanos;

  /** Creates the writeback of a file. Its thread ends after a second without work. */
  Writeback(Path file) {
    this(file, DaemonThreads.pool("kv-writeback", 1), System::nanoTime);
  }

  Writeback(Path file, Executor syncing, LongSupplier nanoTime) {
    this.file = file;
    this.syncing = syncing;
    this.nanoTime = nanoTime;
  }

  /** Returns a writeback with larger steps, for a follower that receives the file. */
  public static Writeback ofTransfer(Path file) {
    Writeback writeback = new Writeback(file);
    writeback.stepBytes = 2 * STEP_BYTES;
    return writeback;
  }

  /**
   * Wraps the file's stream, so that each write is counted and blocks while the disk is behind.
   *
   * <p>During a sync, the writer adds one step, or more while the disk's latency has not elapsed.
   * It thus waits for the disk's bandwidth, as it would in a single fsync at the end, but not for
   * the latency of each sync.
   */
  OutputStream pacing(OutputStream unpaced) {
    return new FilterOutputStream(unpaced) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        checkStream(isTooFarAhead(unsyncedBytes + length));
        written(length);
      }
    };
  }

  private boolean isTooFarAhead(long bytes) {
    return bytes >= PACED_BYTES * Math.max(1, latencyNanos / PACED_NANOS)
        || (bytes >= STEP_BYTES && nanoTime.getAsLong() - latestStartNanos >= latencyNanos);
  }

  /** Counts bytes that were added to the file, and starts a sync if one is due. Never blocks. */
  public void written(long bytes) {
    unsyncedBytes += bytes;
    if (unsyncedBytes >= dueBytes && latest.isDone()) {
      unsyncedBytes = 0;
      dueBytes = stepBytes;
      long startNanos = nanoTime.getAsLong();
      latestStartNanos = startNanos;
      latest = latest.thenCompose(synced -> TaskMonitor.runAsync(() -> sync(startNanos), syncing));
    }
  }

  /**
   * Waits for the sync in progress if the disk has fallen far behind. This is for a follower that
   * receives the file: it writes no log meanwhile, but must keep responding to the leader.
   */
  public void pace(Duration atMost) throws InterruptedException {
    if (unsyncedBytes >= PACED_BYTES) {
      try {
        var _ = latest.get(atMost.toNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | TimeoutException e) {
        // The next check reports a failure, and the next chunk waits again.
      }
    }
  }

  private void sync(long startNanos) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
    long nanos = nanoTime.getAsLong() - startNanos;
    if (latencyNanos == 0 || nanos < latencyNanos) {
      latencyNanos = nanos;
    }
  }

  /**
   * Checks that no sync has failed. Linux reports a lost write only once, so the fsync of the
   * complete file could succeed.
   *
   * @param waits whether to wait for a sync in progress, as the last check of a file must
   */
  public void check(boolean waits) throws IOException, InterruptedException {
    try {
      if (waits || latest.isDone()) {
        var _ = latest.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot sync the snapshot " + file + ": " + e.getMessage(), e);
    }
  }

  /** Checks like {@link #check}, but reports an interrupt as a stream does. */
  void checkStream(boolean waits) throws IOException {
    try {
      check(waits);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while syncing " + file);
    }
  }
}
