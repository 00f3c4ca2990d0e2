package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.Database;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.rocksdb.DirectSlice;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.SstFileWriter;

/** Writes sorted rows into table files and ingests those, which spares them all compactions. */
final class RocksLoader implements Database.Loader {
  /** A file is ingested once it has this many bytes before compression. */
  private static final long FILE_BYTES = 64 << 20;

  /** The longest row or value that passes through a {@link NativeBytes}. */
  private static final int SHORT_BYTES = 512;

  /** Passes bytes to RocksDB without JNI's access to arrays, which is a quarter of an import. */
  private static final class NativeBytes {
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(SHORT_BYTES);
    private final DirectSlice slice = new DirectSlice(buffer, SHORT_BYTES);

    /** Returns a copy that is valid until the next call. */
    DirectSlice of(byte[] bytes) {
      buffer.put(0, bytes);
      slice.setLength(bytes.length);
      return slice;
    }
  }

  private final NativeBytes shortRow = new NativeBytes();
  private final NativeBytes shortValue = new NativeBytes();
  private final RocksDB db;
  private final NativeGuard guard;
  private final Path directory;
  private final EnvOptions environment = new EnvOptions();
  private final SstFileWriter writer;

  /** The file that was opened last. */
  private String file = "";

  /** The bytes added to the open file; 0 if none is open. */
  private long bytes;

  /** Creates a loader. Must be called inside {@link NativeGuard#call}. */
  RocksLoader(RocksDB db, RocksSettings settings, NativeGuard guard, Path directory) {
    this.db = db;
    this.guard = guard;
    this.directory = directory;
    // A writer does not take this from the options, and would sync each file at once.
    environment.setBytesPerSync(settings.options.bytesPerSync());
    this.writer = new SstFileWriter(environment, settings.options);
    guard.register(
        this,
        () -> {
          writer.close();
          environment.close();
          shortRow.slice.close();
          shortValue.slice.close();
        });
  }

  @Override
  public void add(byte[] row, byte[] value) {
    guard.run(() -> {
      if (bytes == 0) {
        // An earlier name may still be a hard link to an ingested table.
        file = directory.resolve("load-" + UUID.randomUUID() + ".tmp").toString();
        writer.open(file);
      }
      if (row.length > SHORT_BYTES || value.length > SHORT_BYTES) {
        writer.put(row, value);
      } else {
        writer.put(shortRow.of(row), shortValue.of(value));
      }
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
    guard.run(() -> {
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
