package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.Database;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.SstFileWriter;

/** Writes sorted rows into table files and ingests those, which spares them all compactions. */
final class RocksLoader implements Database.Loader {
  /** A file is ingested once it has this many bytes before compression. */
  private static final long FILE_BYTES = 64 << 20;

  private final RocksDB db;
  private final NativeGuard guard;
  private final String file;
  private final EnvOptions environment = new EnvOptions();
  private final SstFileWriter writer;

  /** The bytes added to the open file; 0 if none is open. */
  private long bytes;

  /** Creates a loader. Must be called inside {@link NativeGuard#call}. */
  RocksLoader(RocksDB db, RocksSettings settings, NativeGuard guard, Path file) {
    this.db = db;
    this.guard = guard;
    this.file = file.toString();
    this.writer = new SstFileWriter(environment, settings.options);
    guard.register(
        this,
        () -> {
          writer.close();
          environment.close();
        });
  }

  @Override
  public void add(byte[] row, byte[] value) {
    guard.run(
        () -> {
          if (bytes == 0) {
            writer.open(file);
          }
          writer.put(row, value);
        });
    bytes += row.length + value.length;
    if (bytes >= FILE_BYTES) {
      finish();
    }
  }

  @Override
  public void finish() {
    if (bytes == 0) {
      return;
    }
    bytes = 0;
    guard.run(
        () -> {
          writer.finish();
          try (IngestExternalFileOptions moving = new IngestExternalFileOptions()) {
            db.ingestExternalFile(List.of(file), moving.setMoveFiles(true));
          }
        });
  }

  @Override
  public void close() {
    guard.free(this);
  }
}
