package io.ratiskv.dist;

import java.nio.file.Path;

/** The files that this module builds. */
final class Packages {
  private static final Path TARGET = Path.of("target").toAbsolutePath();

  static final String VERSION = System.getProperty("kv.version", "");
  static final Path ARCHIVE = TARGET.resolve("ratis-kv-" + VERSION + ".tar.gz");
  static final Path DEBIAN = TARGET.resolve("ratis-kv_" + VERSION + "_all.deb");
  static final Path REPOSITORY = TARGET.resolve("ratis-kv-" + VERSION + "-maven-repository.zip");

  /** The contents of the archive, from which the Debian package is also built. */
  static final Path TREE = TARGET.resolve("ratis-kv-" + VERSION).resolve("ratis-kv-" + VERSION);

  private Packages() {}
}
