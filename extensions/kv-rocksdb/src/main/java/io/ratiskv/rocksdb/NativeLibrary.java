package io.ratiskv.rocksdb;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library, and checks what it must support. Thread-safe. */
final class NativeLibrary {
  /**
   * The major and minor version in {@code pom.xml}. RocksDB reports the files of a newer version as
   * corrupt, so another version must neither read nor write a database.
   */
  static final String VERSION = "11.14";

  /** The library is loaded at most once. Guarded by the class, as is the next field. */
  private static boolean hasTried;

  /** Why the library cannot be used; null if it can. */
  private static @Nullable String fault;

  private NativeLibrary() {}

  /**
   * Loads the library, unless it is loaded.
   *
   * @throws IOException if it cannot be loaded, or has another version
   */
  static synchronized void load() throws IOException {
    if (!hasTried) {
      hasTried = true;
      try {
        extractAndLoad();
        fault = versionFault(RocksDB.rocksdbVersion().toString()).orElse(null);
      } catch (IOException | RuntimeException | LinkageError e) {
        fault = loadFault(e);
      }
    }
    if (fault != null) {
      throw new IOException(fault);
    }
  }

  /**
   * Extracts the library to a new directory, loads it, and deletes it at once. RocksDB would delete
   * it only when the JVM exits normally, so each crash would leave a copy behind.
   */
  private static void extractAndLoad() throws IOException {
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

  private static String loadFault(Throwable e) {
    return ("the rocksdb engine cannot load its native library on %s (%s): %s. The"
            + " directory java.io.tmpdir (%s) must be writable and allow executable files, and the"
            + " class path must have org.rocksdb:rocksdbjni %s.x and no other version."
            + " Platforms other than 64-bit Linux with glibc need it without a classifier")
        .formatted(
            System.getProperty("os.name"),
            System.getProperty("os.arch"),
            e.getCause() == null ? e : e + ": " + e.getCause(),
            System.getProperty("java.io.tmpdir"),
            VERSION);
  }

  /** Describes why a library of this version, such as "10.1.3", is rejected; empty if it is not. */
  static Optional<String> versionFault(String found) {
    if (found.startsWith(VERSION + ".")) {
      return Optional.empty();
    }
    CodeSource jar = RocksDB.class.getProtectionDomain().getCodeSource();
    return Optional.of(
        ("the rocksdb engine needs org.rocksdb:rocksdbjni %s.x, but version %s was loaded from %s."
                + " The data was not opened. Exclude rocksdbjni from the dependency that brings"
                + " that version, such as Kafka Streams")
            .formatted(VERSION, found, jar == null ? "the class path" : jar.getLocation()));
  }

  /**
   * Checks that the library and Java encode a path alike. The library uses JNI's modified UTF-8,
   * which differs from UTF-8 above U+FFFF.
   *
   * @throws IOException if they do not; the message names the character
   */
  static void checkPath(Path path) throws IOException {
    // Windows converts paths itself.
    String encoding =
        File.separatorChar == '/' ? System.getProperty("sun.jnu.encoding", "UTF-8") : "UTF-8";
    checkPath(path.toAbsolutePath().toString(), encoding);
  }

  /** Checks a path like {@link #checkPath(Path)}, for Java's encoding of file names. */
  static void checkPath(String name, String encoding) throws IOException {
    boolean isUnicode = encoding.equals("UTF-8");
    int highest = name.codePoints().max().orElse(0);
    int limit = isUnicode ? 0xFFFF : 0x7F;
    if (highest > limit) {
      throw new IOException(
          ("the path %s has the character U+%04X, but the rocksdb engine supports only characters"
                  + " up to U+%04X in paths%s. Move the directory to a path without it")
              .formatted(name, highest, limit, isUnicode ? "" : " encoded in " + encoding));
    }
  }
}
