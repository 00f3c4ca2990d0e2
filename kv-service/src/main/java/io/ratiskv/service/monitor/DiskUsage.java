package io.ratiskv.service.monitor;

import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.database.DiskSpace;
import io.ratiskv.statemachine.runtime.TaskThread;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.File;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The disk usage of a server's data. A background thread measures it twice per second. Callers get
 * the latest result, so they never block on a hung disk.
 */
public final class DiskUsage implements AutoCloseable {

  private static final Duration PERIOD = Duration.ofMillis(500);

  /** About what a snapshot file adds to each key and value: lengths, a version and an expiry. */
  private static final long SNAPSHOT_BYTES_PER_KEY = 32;

  private final TaskThread measuring = new TaskThread("kv-disk");
  private volatile Sizes sizes;

  /**
   * One measurement, in bytes.
   *
   * @param log the Raft log, preallocated space included
   * @param free the free space of the disk
   * @param capacity the size of the disk; 0 if it is unknown
   * @param nextSnapshot the estimated size of a snapshot file of the current data
   */
  public record Sizes(long log, long free, long capacity, EngineStatus engine, long nextSnapshot) {
    /** Describes a server whose next snapshot is as large as its last. */
    public Sizes(long log, long free, long capacity, EngineStatus engine) {
      this(log, free, capacity, engine, engine.diskBytes());
    }

    /**
     * Returns whether the disk is nearly full. With the memory engine that limits no write, and
     * means that less than {@link #neededInMemory} is free.
     */
    public boolean isLow() {
      return isOnDisk() ? space().isLow() : capacity > 0 && free < neededInMemory();
    }

    /** Returns what the memory engine needs for its next snapshot and for the log until then. */
    long neededInMemory() {
      return nextSnapshot + Math.max(SnapshotPolicy.DEFAULT.logBytes(), nextSnapshot / 2);
    }

    boolean isOnDisk() {
      return engine.engine() == StorageConfig.Engine.ROCKSDB;
    }

    /** Returns the space of the rocksdb engine. That of the memory engine counts as unknown. */
    public DiskSpace space() {
      return new DiskSpace(
          free, isOnDisk() ? capacity : 0, engine.diskBytes(), engine.temporaryBytes());
    }

    private static Sizes of(RatisRaft raft) {
      File directory = raft.logDirectory().toFile();
      File[] segments = directory.listFiles((in, name) -> name.startsWith("log_"));
      long log = 0;
      for (File segment : segments == null ? new File[0] : segments) {
        log += segment.length();
      }
      KvState state = raft.state();
      return new Sizes(
          log,
          directory.getUsableSpace(),
          directory.getTotalSpace(),
          raft.engineStatus(),
          state.bytes() + SNAPSHOT_BYTES_PER_KEY * state.keys());
    }
  }

  public DiskUsage(RatisRaft raft) {
    this(() -> Sizes.of(raft), PERIOD);
  }

  /** Measures once synchronously, then periodically in the background. */
  DiskUsage(Supplier<Sizes> measure, Duration period) {

    this.sizes = measure.get();
    measuring.every(period, () -> sizes = measure.get());
  }

  public Sizes sizes() {
    return sizes;
  }

  @Override
  public void close() {
    measuring.shutdownNow();
  }
}
