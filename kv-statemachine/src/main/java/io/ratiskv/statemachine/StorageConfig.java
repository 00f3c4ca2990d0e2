package io.ratiskv.statemachine;

import java.util.Locale;

/**
 * Where a server keeps its keys and values. The servers of a cluster may differ in this, and a
 * server converts its data directory when it starts with another engine.
 *
 * @param diskCacheBytes the size of RocksDB's cache, which is outside the heap; at least 1 MiB. The
 *     memory engine ignores it
 */
public record StorageConfig(Engine engine, long diskCacheBytes) {
  private static final long MIN_CACHE_BYTES = 1 << 20;

  /** The memory engine, and a cache of 256 MiB. */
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
  }

  /** Returns whether the engine keeps its data in a database. */
  public boolean isOnDisk() {
    return engine == Engine.ROCKSDB;
  }
}
