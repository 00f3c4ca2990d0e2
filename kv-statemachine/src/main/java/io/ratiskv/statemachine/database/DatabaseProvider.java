package io.ratiskv.statemachine.database;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import java.util.function.Consumer;

/** Opens the database of the disk engine. The module {@code kv-rocksdb} provides this service. */
public interface DatabaseProvider {
  /** How a database is opened. */
  enum Mode {
    /** Creates a database, which must not exist. */
    CREATE,
    /** Opens an existing database. */
    READ_WRITE,
    /** Opens an existing database, and changes none of its files. */
    READ_ONLY
  }

  /**
   * Returns the provider on the class path, ready for use.
   *
   * @throws IOException if there is none, or it does not support this platform
   */
  static DatabaseProvider find() throws IOException {
    DatabaseProvider provider =
        ServiceLoader.load(DatabaseProvider.class, DatabaseProvider.class.getClassLoader())
            .findFirst()
            .orElseThrow(() ->
                new IOException(
                    "the rocksdb engine and its data directories need the module"
                        + " io.ratiskv:kv-rocksdb, which is not on the class path. Add it as a"
                        + " dependency, in the version of the other Ratis KV libraries"));
    provider.loadLibrary();
    return provider;
  }

  /**
   * Loads the native library, unless it is loaded.
   *
   * @throws IOException if this platform or the library's version is not supported
   */
  void loadLibrary() throws IOException;

  /**
   * Checks that a database can be kept in or below a directory, which need not exist.
   *
   * @throws IOException if its path is not supported
   */
  default void checkPath(Path directory) throws IOException {}

  /**
   * Verifies the checksums of all files of a closed database, and changes none of them.
   *
   * @throws StorageException if a file is corrupt or cannot be read
   */
  default void verify(Path directory) {}

  /**
   * Opens a database.
   *
   * @param onFailure receives each corruption and I/O error after the database was opened, before
   *     it is thrown. Called on any thread
   * @throws StorageException if the database cannot be opened, or a file is missing or truncated
   */
  Database open(Path directory, Mode mode, long cacheBytes, Consumer<StorageException> onFailure);
}
