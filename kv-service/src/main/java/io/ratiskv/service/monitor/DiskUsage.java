package io.ratiskv.service.monitor;

import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.statemachine.DiskSpace;
import io.ratiskv.statemachine.EngineStatus;
import io.ratiskv.statemachine.StorageConfig;
import io.ratiskv.statemachine.TaskThread;
import java.io.File;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The disk usage of a server's data. A background thread measures it twice per second. Callers get
 * the latest result, so they never block on a hung disk.
 */
public final class DiskUsage implements AutoCloseable {

  private static final Duration PERIOD = Duration.ofMillis(500);

  private final TaskThread measuring = new TaskThread("kv-disk");
  private volatile Sizes sizes;

  /**
   * One measurement, in bytes.
   *
   * @param log the Raft log, preallocated space included
   * @param free the free space of the disk
   * @param capacity the size of the disk; 0 if it is unknown
   */
  public record Sizes(long log, long free, long capacity, EngineStatus engine) {
    /** Returns whether the rocksdb engine has used up its disk, apart from the reserve. */
    public boolean isLow() {
      return space().isLow();
    }

    /** Returns the space of the rocksdb engine. That of the memory engine counts as unknown. */
    public DiskSpace space() {
      boolean isOnDisk = engine.engine() == StorageConfig.Engine.ROCKSDB;
      return new DiskSpace(
          free, isOnDisk ? capacity : 0, engine.diskBytes(), engine.temporaryBytes());
    }

    private static Sizes of(RatisRaft raft) {
      File directory = raft.logDirectory().toFile();
      File[] segments = directory.listFiles((in, name) -> name.startsWith("log_"));
      long log = 0;
      for (File segment : segments == null ? new File[0] : segments) {
        log += segment.length();
      }
      return new Sizes(
          log, directory.getUsableSpace(), directory.getTotalSpace(), raft.engineStatus());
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
