package io.ratiskv.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.database.DatabaseProvider.Mode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A {@link Database} in one column family of RocksDB. It has no write-ahead log, because the Raft
 * log serves as one: each write is a single batch, followed by a flush.
 */
final class RocksDatabase implements Database {
  private final Path directory;
  private final NativeGuard guard;
  private final RocksSettings settings;
  private final RocksDB db;
  private final CompactionErrors errors;
  private final boolean isReadOnly;

  RocksDatabase(Path directory, Mode mode, long cacheBytes, Consumer<StorageException> onFailure) {
    this.directory = directory;
    this.isReadOnly = mode == Mode.READ_ONLY;
    this.guard = new NativeGuard(directory, onFailure);
    if (mode != Mode.CREATE) {
      requireManifest(directory);
    }
    this.settings = new RocksSettings(cacheBytes, mode == Mode.CREATE);
    try {
      this.db =
          isReadOnly
              ? RocksDB.openReadOnly(settings.options, directory.toString())
              : RocksDB.open(settings.options, directory.toString());
    } catch (RocksDBException e) {
      settings.close();
      throw guard.convert(e);
    }
    this.errors = new CompactionErrors(db, settings);
  }

  /** Reports missing metadata as a corruption. To RocksDB, it is an ordinary I/O error. */
  private static void requireManifest(Path directory) {
    Path current = directory.resolve("CURRENT");
    requireFile(current);
    String manifest;
    try {
      manifest = Files.readString(current, ISO_8859_1).strip();
    } catch (IOException e) {
      throw new StorageException("cannot read " + current + ": " + e, false, e);
    }
    // RocksDB itself reports any other content as a corruption.
    if (manifest.matches("MANIFEST-\\d+")) {
      requireFile(directory.resolve(manifest));
    }
  }

  TableFiles tableFiles() {
    return new TableFiles(directory, db, guard);
  }

  private static void requireFile(Path file) {
    if (Files.notExists(file)) {
      throw new StorageException("the file " + file + " is missing", true, null);
    }
  }

  @Override
  public Base base() {
    return guard.call(() -> new RocksBase(db, guard, isReadOnly));
  }

  @Override
  public void write(Consumer<Batch> changes) {
    try (WriteBatch batch = new WriteBatch();
        WriteOptions options = new WriteOptions()) {
      changes.accept(new RocksBatch(batch));
      guard.run(() -> db.write(options.setDisableWAL(true), batch));
    }
    try (FlushOptions options = new FlushOptions()) {
      guard.run(() -> db.flush(options.setWaitForFlush(true)));
    }
  }

  private final class RocksBatch implements Batch {
    private final WriteBatch batch;

    RocksBatch(WriteBatch batch) {
      this.batch = batch;
    }

    @Override
    public void put(byte[] row, byte[] value) {
      guard.run(() -> batch.put(row, value));
    }

    @Override
    public void append(byte[] row, byte[] tail) {
      guard.run(() -> batch.merge(row, tail));
    }

    @Override
    public void delete(byte[] row) {
      guard.run(() -> batch.delete(row));
    }
  }

  @Override
  public Loader loader() {
    return guard.call(() -> new RocksLoader(db, settings, guard, directory));
  }

  @Override
  public void compact() {
    runCompaction(
        () -> db.compactRange(db.getDefaultColumnFamily(), null, null, settings.compaction));
  }

  @Override
  public boolean compactPart(long maxBytes) {
    Optional<PartialCompaction> best =
        PartialCompaction.pick(guard.call(db::getColumnFamilyMetaData).levels(), maxBytes);
    best.ifPresent(
        part -> runCompaction(() -> part.run(db, settings.options.compressionType(), maxBytes)));
    return best.isPresent();
  }

  @Override
  public Optional<String> pollCompactionFailure() {
    return guard.call(errors::poll);
  }

  @Override
  public void resumeCompactions(long maxBytes) {
    runCompaction(() -> errors.clear(maxBytes));
  }

  @Override
  public long temporaryBytes() {
    File[] tables = directory.toFile().listFiles((in, name) -> name.endsWith(".sst"));
    long all = tables == null ? 0 : Arrays.stream(tables).mapToLong(File::length).sum();
    return Math.max(0, all - guard.call(() -> db.getLongProperty("rocksdb.total-sst-files-size")));
  }

  private void runCompaction(NativeGuard.Action compaction) {
    guard.run(() -> {
      try {
        compaction.run();
      } catch (RocksDBException e) {
        // After a cancellation or on a full disk, all data is still readable: do not report it.
        StorageException converted = guard.convert(CompactionErrors.explain(e));
        if (!converted.isCorruption()) {
          throw converted;
        }
        throw e;
      }
    });
  }

  @Override
  public void setAutomaticCompaction(boolean isEnabled) {
    MutableColumnFamilyOptions options =
        MutableColumnFamilyOptions.builder().setDisableAutoCompactions(!isEnabled).build();
    guard.run(() -> {
      try {
        db.setOptions(options);
      } catch (RocksDBException e) {
        // On a full disk, the option takes effect although RocksDB cannot record it in a file.
      }
    });
  }

  @Override
  public Counters counters() {
    return guard.call(() ->
        new Counters(
            settings.statistics.getTickerCount(TickerType.BLOCK_CACHE_DATA_HIT),
            settings.statistics.getTickerCount(TickerType.BLOCK_CACHE_DATA_MISS),
            settings.statistics.getTickerCount(TickerType.STALL_MICROS)));
  }

  @Override
  public void close() {
    // The guard waits for a compaction in progress.
    settings.cancelCompaction();
    guard.close(() -> {
      db.close();
      settings.close();
    });
  }
}
