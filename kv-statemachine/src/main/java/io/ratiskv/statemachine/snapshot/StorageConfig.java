package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import java.io.IOException;
import java.util.Locale;

/**
 * Where a server keeps its keys and values. The servers of a cluster may differ in this, and a
 * server converts its data directory when it starts with another engine.
 *
 * @param diskCacheBytes the size of RocksDB's cache, which is outside the heap; at least 1 MiB. The
 *     memory engine ignores it
 * @param watchHistoryBytes the size of the change history from which watches resume, which is on
 *     the heap; at least 4 MiB, and beyond that at most a quarter of the heap
 */
public record StorageConfig(Engine engine, long diskCacheBytes, long watchHistoryBytes) {
  private static final long MIN_CACHE_BYTES = 1 << 20;

  /** The memory engine, a cache of 256 MiB, and a history of 4 MiB. */
  public static final StorageConfig DEFAULT = new StorageConfig(Engine.MEMORY, 256L << 20);

  /** A storage engine. */
  public enum Engine {
    /** Keeps all data on the heap, and writes snapshots of it to files. */
    MEMORY,
    /** Keeps the data in RocksDB, and only recent changes on the heap. Needs {@code kv-rocksdb}. */
    ROCKSDB;

    /**
     * Returns the engine that a setting names, in any letter case.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Engine parse(String name) {
      for (Engine each : values()) {
        if (each.toString().equalsIgnoreCase(name)) {
          return each;
        }
      }
      throw new IllegalArgumentException("engine must be memory or rocksdb, got '" + name + "'");
    }

    /** Returns the engine's name in settings. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public StorageConfig {
    if (diskCacheBytes < MIN_CACHE_BYTES) {
      throw new IllegalArgumentException(
          "disk-cache must be at least 1MiB, got " + diskCacheBytes + " bytes");
    }
    if (watchHistoryBytes < ChangeHistory.DEFAULT_BYTES) {
      throw new IllegalArgumentException(
          "watch-history must be at least 4MiB, got " + watchHistoryBytes + " bytes");
    }
  }

  /** Creates a configuration with the default history. */
  public StorageConfig(Engine engine, long diskCacheBytes) {
    this(engine, diskCacheBytes, ChangeHistory.DEFAULT_BYTES);
  }

  /**
   * Checks that a server in this JVM can use this configuration.
   *
   * @throws IOException if the history is too large for the heap
   */
  public void checkHeap() throws IOException {
    long limit = Math.max(ChangeHistory.DEFAULT_BYTES, MemoryShare.WATCH_HISTORY.bytes());
    if (watchHistoryBytes > limit) {
      throw new IOException(
          "watch-history is %d bytes, the limit is a quarter of the heap: %d. Lower it, or raise -Xmx"
              .formatted(watchHistoryBytes, limit));
    }
  }

  /** Returns whether the engine keeps its data in a database. */
  public boolean isOnDisk() {
    return engine == Engine.ROCKSDB;
  }
}
