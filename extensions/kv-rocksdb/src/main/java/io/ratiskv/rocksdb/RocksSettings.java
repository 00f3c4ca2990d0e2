package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.FileDescriptors;
import java.time.Duration;
import java.util.EnumSet;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.Statistics;
import org.rocksdb.StringAppendOperator;

/** The options of a database, with the native objects that they refer to. */
final class RocksSettings implements AutoCloseable {
  private static final int BLOOM_BITS_PER_KEY = 10;

  /** The share of the cache in which data blocks cannot evict indexes and filters. */
  private static final double INDEX_SHARE = 0.5;

  private final LRUCache cache;
  private final BloomFilter filter = new BloomFilter(BLOOM_BITS_PER_KEY);
  private final StringAppendOperator append = new StringAppendOperator("");
  final Options options = new Options();

  /** Only counters: without histograms, RocksDB does not read the clock for each call. */
  final Statistics statistics = new Statistics(EnumSet.allOf(HistogramType.class));

  RocksSettings(long cacheBytes, boolean creates) {
    cache =
        new LRUCache(
            cacheBytes, /* numShardBits= */ -1, /* strictCapacityLimit= */ false, INDEX_SHARE);
    options
        .setCreateIfMissing(creates)
        .setErrorIfExists(creates)
        .setStatistics(statistics)
        .setMergeOperator(append)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setMaxBackgroundJobs(2)
        // Bounds the file descriptors, and the time to open a large database.
        .setMaxOpenFiles(FileDescriptors.PROCESS.databaseFiles())
        // Spreads the writeback of a large file, which would otherwise delay the log's fsync.
        .setBytesPerSync(1 << 20)
        // A compaction verifies checksums, so this finds damage in data that is never read.
        .setPeriodicCompactionSeconds(Duration.ofDays(30).toSeconds())
        .setMaxLogFileSize(8 << 20)
        .setKeepLogFileNum(3)
        // Indexes and filters are partitioned and cached, so that the cache bounds their memory.
        .setTableFormatConfig(
            new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setFilterPolicy(filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinTopLevelIndexAndFilter(true)
                .setPinL0FilterAndIndexBlocksInCache(true));
  }

  @Override
  public void close() {
    options.close();
    statistics.close();
    append.close();
    filter.close();
    cache.close();
  }
}
