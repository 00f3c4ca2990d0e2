package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.DatabaseProvider;
import io.ratiskv.statemachine.core.Database;
import io.ratiskv.statemachine.core.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Provides RocksDB as the database of the disk engine, through {@link java.util.ServiceLoader}. */
public final class RocksProvider implements DatabaseProvider {
  /** The library is loaded at most once. Guarded by the class, as is the next field. */
  private static boolean hasTried;

  /** Why the library could not be loaded; null if it could. */
  private static @Nullable String loadFailure;

  /** Creates the provider, without loading the native library. */
  public RocksProvider() {}

  @Override
  public void loadLibrary() throws IOException {
    String failure = tryLoad();
    if (failure != null) {
      throw new IOException(
          ("the rocksdb engine cannot load its native library on %s (%s): %s. The"
                  + " directory java.io.tmpdir (%s) must be writable and allow executable files."
                  + " Platforms other than 64-bit Linux with glibc also need"
                  + " org.rocksdb:rocksdbjni without a classifier")
              .formatted(
                  System.getProperty("os.name"),
                  System.getProperty("os.arch"),
                  failure,
                  System.getProperty("java.io.tmpdir")));
    }
  }

  private static synchronized @Nullable String tryLoad() {
    if (!hasTried) {
      hasTried = true;
      try {
        load();
      } catch (IOException | RuntimeException | LinkageError e) {
        loadFailure = e.getCause() == null ? e.toString() : e + ": " + e.getCause();
      }
    }
    return loadFailure;
  }

  /**
   * Extracts the library to a new directory, loads it, and deletes it at once. RocksDB would delete
   * it only when the JVM exits normally, so each crash would leave a copy behind.
   */
  private static void load() throws IOException {
    Path directory = Files.createTempDirectory("kv-rocksdb-");
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
      RocksDB.loadLibrary();
    } finally {
      // This fails on Windows, which cannot delete a loaded library.
      try (Stream<Path> files = Files.list(directory)) {
        files.forEach(file -> file.toFile().delete());
      }
      directory.toFile().delete();
    }
  }

  @Override
  public Database open(
      Path directory, Mode mode, long cacheBytes, Consumer<StorageException> onCorruption) {
    return new RocksDatabase(directory, mode, cacheBytes, onCorruption);
  }
}
