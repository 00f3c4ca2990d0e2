package io.ratiskv.ratis.server;

import io.ratiskv.ratis.storage.CommitRecord;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Keeps the {@link CommitRecord} of a running server current, so that after a crash only damage to
 * the last few seconds of its log can pass as a torn write.
 *
 * <p>The record is written every second, which suffices if only the process dies, and synced every
 * four seconds. An fsync can delay that of the log, so more of them would raise the 99th percentile
 * of the writes on a slow disk. Nothing is written while the commit index stays the same.
 *
 * <p>Ratis commits an entry only once this server has synced it, so the record is never ahead of
 * the disk. The exception is an installed snapshot, which counts as committed before its directory
 * is synced.
 *
 * <p>Thread-safe. It has a dedicated thread, because the disk may hang.
 */
final class CommitRecorder implements AutoCloseable {
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final int PERIODS_PER_SYNC = 4;

  private final CommitRecord record;
  private final TaskThread thread = new TaskThread("kv-commit-record");

  /** Guarded by this. */
  private long periods;

  CommitRecorder(CommitRecord record) {
    this.record = record;
  }

  /**
   * Begins to record. Does nothing after {@link #close}.
   *
   * @param committed returns the commit index
   * @param snapshot returns the last index of the latest snapshot, which rises first
   */
  void start(LongSupplier committed, LongSupplier snapshot) {
    thread.every(PERIOD, () -> update(committed.getAsLong(), snapshot.getAsLong()));
  }

  /** Does the work of one period. Blocks on the disk. */
  synchronized void update(long committed, long snapshot) {
    if (thread.isShutdown()) {
      return;
    }
    if (committed > snapshot) {
      record.raiseWithoutSync(committed);
    } else {
      record.raiseTo(committed);
    }
    if (++periods % PERIODS_PER_SYNC == 0) {
      record.sync();
    }
  }

  /**
   * Waits for a write in progress, and prevents further ones. The directory may be given to a new
   * member next, whose log is shorter.
   */
  @Override
  public synchronized void close() {
    thread.shutdown();
  }
}
