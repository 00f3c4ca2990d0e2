package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.DatabaseProvider;
import io.ratiskv.statemachine.core.Database;
import io.ratiskv.statemachine.core.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/** Provides RocksDB as the database of the disk engine, through {@link java.util.ServiceLoader}. */
public final class RocksProvider implements DatabaseProvider {
  /** Why the native library could not be loaded. RocksDB must not be asked again after an error. */
  private static @Nullable String loadFailure;

  /** Creates the provider, without loading the native library. */
  public RocksProvider() {}

  @Override
  public void loadLibrary() throws IOException {
    String failure = tryLoad();
    if (failure != null) {
      throw new IOException(
          ("the rocksdb engine cannot load its native library on %s (%s): %s. It needs the"
                  + " rocksdbjni artifact for this platform, and a java.io.tmpdir that allows"
                  + " executable files")
              .formatted(System.getProperty("os.name"), System.getProperty("os.arch"), failure));
    }
  }

  private static synchronized @Nullable String tryLoad() {
    if (loadFailure == null) {
      try {
        RocksDB.loadLibrary();
      } catch (RuntimeException | LinkageError e) {
        loadFailure = e.getCause() == null ? e.toString() : e + ": " + e.getCause();
      }
    }
    return loadFailure;
  }

  @Override
  public Database open(
      Path directory, Mode mode, long cacheBytes, Consumer<StorageException> onCorruption) {
    return new RocksDatabase(directory, mode, cacheBytes, onCorruption);
  }
}
