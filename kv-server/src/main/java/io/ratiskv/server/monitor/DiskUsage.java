package io.ratiskv.server.monitor;

import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.database.DiskSpace;
import io.ratiskv.statemachine.runtime.TaskThread;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * The disk usage of a server's data. A background thread measures it twice per second. Callers get
 * the latest result, so they never block on a hung disk.
 */
public final class DiskUsage implements AutoCloseable {

  private static final Duration PERIOD = Duration.ofMillis(500);

  /** About what a snapshot file adds to each key and value: lengths, a version and an expiry. */
  private static final long SNAPSHOT_BYTES_PER_KEY = 16;

  private final TaskThread measuring = new TaskThread("kv-disk");
  private volatile Sizes sizes;

  /**
   * One measurement, in bytes.
   *
   * @param log the Raft log, preallocated space included
   * @param free the free space of the disk
   * @param capacity the size of the disk; 0 if it is unknown
   * @param snapshots the space of the memory engine; {@link SnapshotSpace#AMPLE} for rocksdb
   */
  public record Sizes(
      long log, long free, long capacity, EngineStatus engine, SnapshotSpace snapshots) {
    /** Returns whether the disk is nearly full. */
    public boolean isLow() {
      return space().isLow();
    }

    boolean isOnDisk() {
      return engine.engine() == StorageConfig.Engine.ROCKSDB;
    }

    /** Returns the space by which the leader limits the writes. */
    public DiskSpace space() {
      return isOnDisk()
          ? new DiskSpace(free, capacity, engine.diskBytes(), engine.temporaryBytes())
          : new DiskSpace(free, 0, 0, 0, snapshots.headroom());
    }
  }

  /** Measures a server's disk, and passes each result on to its schedule of snapshots. */
  public DiskUsage(RatisRaft raft) {
    this(
        () -> {
          Sizes sizes = measure(raft);
          raft.adaptSnapshotsTo(sizes.snapshots());
          return sizes;
        },
        PERIOD);
  }

  /** The order of the steps lets a file that is moved or deleted meanwhile count at least once. */
  private static Sizes measure(RatisRaft raft) {
    Path directory = raft.logDirectory();
    long log = bytesIn(directory, "log_");
    long snapshots =
        bytesIn(directory.resolveSibling("tmp"), "snapshot.")
            + bytesIn(directory.resolveSibling("sm"), "snapshot.");
    long free = directory.toFile().getUsableSpace();
    long capacity = directory.toFile().getTotalSpace();
    EngineStatus engine = raft.engineStatus();
    KvState state = raft.state();
    long next = state.bytes() + SNAPSHOT_BYTES_PER_KEY * state.keys();
    return new Sizes(
        log,
        free,
        capacity,
        engine,
        capacity > 0 && engine.engine() == StorageConfig.Engine.MEMORY
            ? new SnapshotSpace(free, log, snapshots, next)
            : SnapshotSpace.AMPLE);
  }

  private static long bytesIn(Path directory, String prefix) {
    File[] files = directory.toFile().listFiles((in, name) -> name.startsWith(prefix));
    return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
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
