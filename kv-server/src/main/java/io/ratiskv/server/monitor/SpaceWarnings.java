package io.ratiskv.server.monitor;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a full store, and a nearly full disk of the memory engine. Each warning is repeated while
 * its cause lasts, but at most every five minutes. Not thread-safe.
 */
public final class SpaceWarnings {
  static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

  private static final Logger LOG = LoggerFactory.getLogger(SpaceWarnings.class);

  private final Consumer<String> log;
  private long nextDiskNanos;
  private long nextStoreNanos;

  public SpaceWarnings() {
    this(LOG::warn, System.nanoTime());
  }

  SpaceWarnings(Consumer<String> log, long now) {
    this.log = log;
    this.nextDiskNanos = now;
    this.nextStoreNanos = now;
  }

  /** Logs the warnings that are due. Call it periodically. */
  public void check(StatusReport status) {
    long now = System.nanoTime();
    checkDisk(status.disk().sizes(), now);
    // Only the leader's limit applies.
    if (status.committer().checkLeader() == null && status.isStoreFull()) {
      storeIsFull(
          status.raft().state().dataBytes(), status.committer().dataLimit().configuredBytes(), now);
    }
  }

  /** Ignores the rocksdb engine, whose disk {@code DataLimit} reports. */
  void checkDisk(DiskUsage.Sizes disk, long now) {
    if (!disk.isOnDisk() && disk.isLow() && now - nextDiskNanos >= 0) {
      nextDiskNanos = now + INTERVAL_NANOS;
      log.accept(
          "the disk is nearly full: "
              + (disk.free() >> 20)
              + " MiB are free, but the snapshots and the log need about "
              + ((disk.free() - disk.snapshots().headroom()) >> 20)
              + " MiB. While the quorum needs this server, writes that grow the data are rejected."
              + " Free disk space or delete keys");
    }
  }

  void storeIsFull(long dataBytes, long limitBytes, long now) {
    if (now - nextStoreNanos >= 0) {
      nextStoreNanos = now + INTERVAL_NANOS;
      log.accept(
          "the store is full: the data takes "
              + dataBytes
              + " bytes, and max-data is "
              + limitBytes
              + ". Writes that would exceed it are rejected. Delete keys, or raise max-data"
              + " and, with the memory engine, the heap of each member");
    }
  }
}
