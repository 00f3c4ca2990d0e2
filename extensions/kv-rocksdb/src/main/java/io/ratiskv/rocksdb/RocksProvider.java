package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.database.DatabaseProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Provides RocksDB as the database of the disk engine, through {@link java.util.ServiceLoader}. */
public final class RocksProvider implements DatabaseProvider {
  /** Creates the provider, without loading the native library. */
  public RocksProvider() {}

  @Override
  public void loadLibrary() throws IOException {
    NativeLibrary.load();
  }

  @Override
  public void checkPath(Path directory) throws IOException {
    NativeLibrary.checkPath(directory);
  }

  @Override
  public Database open(
      Path directory, Mode mode, long cacheBytes, Consumer<StorageException> onFailure) {
    AtomicReference<TableFiles> files = new AtomicReference<>();
    RocksDatabase database =
        new RocksDatabase(
            directory,
            mode,
            cacheBytes,
            failure -> {
              TableFiles opened = files.get();
              onFailure.accept(opened == null ? failure : opened.explain(failure));
            });
    Optional<StorageException> loss = database.tableFiles().findLoss();
    if (loss.isPresent()) {
      database.close();
      throw loss.get();
    }
    files.set(database.tableFiles());
    return database;
  }

  @Override
  public void verify(Path directory) {
    try (RocksDatabase database = new RocksDatabase(directory, Mode.READ_ONLY, 1 << 20, e -> {})) {
      database.tableFiles().verify();
    }
  }
}
