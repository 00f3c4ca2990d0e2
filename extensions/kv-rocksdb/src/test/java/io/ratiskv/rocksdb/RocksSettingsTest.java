package io.ratiskv.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.database.DatabaseProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;

class RocksSettingsTest {
  private static final int CACHE_BYTES = 1 << 20;

  private RocksSettings settings;
  private RocksDB db;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException, RocksDBException {
    DatabaseProvider.find().loadLibrary();
    settings = new RocksSettings(CACHE_BYTES, true);
    db = RocksDB.open(settings.options, directory.toString());
  }

  @AfterEach
  void close() {
    db.close();
    settings.close();
  }

  private void flush() throws RocksDBException {
    try (FlushOptions options = new FlushOptions()) {
      db.flush(options.setWaitForFlush(true));
    }
  }

  @Test
  void theIndexesOfLongKeysStayWithinTheCache() throws RocksDBException {
    // The two keys of a pair differ only at their end, so no index can shorten them.
    byte[] key = new byte[4_000];
    Random random = new Random(1);
    for (int pair = 0; pair < 2_000; pair++) {
      random.nextBytes(key);
      db.put(key, new byte[300]);
      key[key.length - 1]++;
      db.put(key, new byte[300]);
    }
    flush();

    assertThat(db.get(key)).hasSize(300);

    long cached = db.getLongProperty("rocksdb.block-cache-usage");
    long outside = db.getLongProperty("rocksdb.estimate-table-readers-mem");
    assertThat(cached + outside).isLessThan(CACHE_BYTES);
  }

  @Test
  void aFilterPartitionCoversOverAThousandKeys() throws RocksDBException {
    int keys = 20_000;
    for (int i = 0; i < keys; i++) {
      db.put(Integer.toString(i).getBytes(UTF_8), new byte[1]);
    }
    flush();

    assertThat(settings.statistics.getTickerCount(TickerType.BLOCK_CACHE_FILTER_ADD))
        .isBetween(2L, keys / 1_000L);
  }

  @Test
  void readingAValueDoesNotReadTheLongValueAfterIt() throws RocksDBException {
    db.put("a".getBytes(UTF_8), new byte[300]);
    db.put("b".getBytes(UTF_8), new byte[30_000]);
    flush();

    assertThat(db.get("a".getBytes(UTF_8))).hasSize(300);

    assertThat(settings.statistics.getTickerCount(TickerType.BLOCK_CACHE_DATA_BYTES_INSERT))
        .isBetween(300L, 1_000L);
  }
}
