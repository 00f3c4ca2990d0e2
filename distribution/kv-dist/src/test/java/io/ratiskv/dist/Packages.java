package io.ratiskv.dist;

import java.nio.file.Path;

/** The files that this module builds. */
final class Packages {
  private static final Path TARGET = Path.of("target").toAbsolutePath();

  static final String VERSION = System.getProperty("kv.version", "");
  static final Path ARCHIVE = TARGET.resolve("ratis-kv-" + VERSION + ".tar.gz");
  static final Path DEBIAN = TARGET.resolve("ratis-kv_" + VERSION + "_all.deb");
  static final Path REPOSITORY = TARGET.resolve("ratis-kv-" + VERSION + "-maven-repository.zip");
  static final Path BILL_OF_MATERIALS = TARGET.resolve("ratis-kv-" + VERSION + ".cdx.json");

  private Packages() {}
}
