package io.ratiskv.rocksdb;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.database.DiskSpace;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;
import org.rocksdb.Statistics;
import org.rocksdb.StringAppendOperator;
import org.rocksdb.TablePropertiesCollectorFactory;

/** The options of a database, with the native objects that they refer to. */
final class RocksSettings implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;

  /** The share of the cache in which data blocks cannot evict indexes and filters. */
  private static final double INDEX_SHARE = 0.9;

  /** A block that is larger than its shard is not cached, and an index of long keys has 10 MiB. */
  private static final long MIN_SHARD_BYTES = 32 << 20;

  /** An index partition must hold several of the longest keys, or its own index is as large. */
  private static final int INDEX_PARTITION_BYTES = 32 << 10;

  /** A file is compacted at once if half of this many consecutive rows are tombstones. */
  private static final int TOMBSTONE_WINDOW = 1 << 16;

  private final LRUCache cache;
  private final BloomFilter filter = new BloomFilter(BLOOM_BITS_PER_KEY);
  private final StringAppendOperator append = new StringAppendOperator("");
  private final TablePropertiesCollectorFactory tombstones =
      TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
          TOMBSTONE_WINDOW, TOMBSTONE_WINDOW / 2, /* deletion_ratio= */ 0);
  final Options options = newOptions();

  /**
   * For a compaction of all files. The last level too may hold rows that a base once needed, even
   * in files that an automatic compaction finishes meanwhile.
   */
  final CompactRangeOptions compaction =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForce);

  /** Only counters: without histograms, RocksDB does not read the clock for each call. */
  final Statistics statistics = new Statistics(EnumSet.allOf(HistogramType.class));

  RocksSettings(long cacheBytes, boolean creates) {
    // RocksDB allocates the flag on first use, which must precede the compaction that it cancels.
    compaction.setCanceled(false);
    long shards = Math.clamp(cacheBytes / MIN_SHARD_BYTES, 1, 64);
    int shardBits = Long.numberOfTrailingZeros(Long.highestOneBit(shards));
    cache = new LRUCache(cacheBytes, shardBits, /* strictCapacityLimit= */ false, INDEX_SHARE);
    allowSmallCompactionsOnAFullDisk();
    options.setTablePropertiesCollectorFactory(List.of(tombstones));
    options
        .setCreateIfMissing(creates)
        .setErrorIfExists(creates)
        // A compaction at startup could fill the disk, and RocksDB would then refuse others.
        .setDisableAutoCompactions(!creates)
        .setStatistics(statistics)
        .setMergeOperator(append)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setMaxBackgroundJobs(2)
        .setMaxCompactionBytes(DiskSpace.COMPACTION_BYTES)
        // Bounds the file descriptors, and the time to open a large database.
        .setMaxOpenFiles(FileDescriptors.PROCESS.databaseFiles())
        // Spreads the writeback of a large file, which would otherwise delay the log's fsync.
        .setBytesPerSync(1 << 20)
        // A compaction verifies checksums, so this finds damage in data that is never read.
        .setPeriodicCompactionSeconds(Duration.ofDays(30).toSeconds())
        .setMaxLogFileSize(8 << 20)
        .setKeepLogFileNum(3)
        // Indexes and filters are partitioned and cached, so that the cache bounds their memory.
        // No part is pinned: with long keys, even the top level grows with the data.
        .setTableFormatConfig(
            new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setFilterPolicy(filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinTopLevelIndexAndFilter(false)
                .setMetadataBlockSize(INDEX_PARTITION_BYTES)
                // Index keys share their common prefix, as the keys of a data block do.
                .setIndexBlockRestartInterval(16)
                // A long value starts a new block, so that reading its neighbour does not read it.
                // A higher value would shrink the filter partitions, which get the remaining
                // percentage of the metadata block size. At 99, lookups take twice as long.
                .setBlockSizeDeviation(94));
  }

  /**
   * Returns options that count a file's index towards its size. The index is built in memory, and
   * for long keys that compress well it would be many times the data. Java has no setter for this.
   */
  private static Options newOptions() {
    Properties properties = new Properties();
    properties.setProperty("target_file_size_is_upper_bound", "true");
    try (DBOptions database = new DBOptions();
        ColumnFamilyOptions family =
            ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties)) {
      return new Options(database, requireNonNull(family));
    }
  }

  /** Removes the margin of 64 MiB that would keep {@link CompactionErrors#clear} from running. */
  private void allowSmallCompactionsOnAFullDisk() {
    // The options share the ownership of the native object.
    try (SstFileManager files = new SstFileManager(Env.getDefault())) {
      // 0 selects the default margin.
      files.setCompactionBufferSize(1);
      options.setSstFileManager(files);
    } catch (RocksDBException e) {
      throw new IllegalStateException("cannot create RocksDB's file manager", e);
    }
  }

  /** Ends the compaction that uses {@link #compaction}, and all later ones. Thread-safe. */
  synchronized void cancelCompaction() {
    if (compaction.isOwningHandle()) {
      compaction.setCanceled(true);
    }
  }

  @Override
  public synchronized void close() {
    compaction.close();
    options.close();
    tombstones.close();
    statistics.close();
    append.close();
    filter.close();
    cache.close();
  }
}
