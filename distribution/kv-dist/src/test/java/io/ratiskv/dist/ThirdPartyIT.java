package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipOutputStream;
import org.apache.ratis.thirdparty.io.grpc.internal.GrpcUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the third-party notices and the SBOM, and the program that writes them. */
class ThirdPartyIT {
  private static final Path NOTICES = Packages.TREE.resolve("THIRD-PARTY-NOTICES.txt");
  private static final Path SBOM =
      Packages.TREE.resolve("ratis-kv-" + Packages.VERSION + ".cdx.json");

  @Test
  void theSbomHasEveryShippedJarAndNoOther() throws IOException {
    assertThat(Files.readAllLines(SBOM))
        .filteredOn(line -> line.contains("SHA-256"))
        .hasSameSizeAs(jars());
    assertThat(SBOM).content().contains("\"CycloneDX\"").doesNotContain("junit", "spring");
  }

  @Test
  void theSbomHasTheShadedAndLinkedLibrariesButNotThoseThatRatisExcludes() {
    assertThat(SBOM)
        .content()
        .contains(
            "pkg:maven/io.grpc/grpc-netty@" + GrpcUtil.IMPLEMENTATION_VERSION + "?",
            "pkg:maven/com.google.protobuf/protobuf-java@",
            "pkg:maven/com.google.guava/guava@",
            "pkg:maven/io.netty/netty-codec-http2@",
            "pkg:maven/org.jctools/jctools-core@",
            "pkg:generic/boringssl@",
            "pkg:generic/zstd@")
        .doesNotContain("netty-codec-socks", "jsr305");
  }

  @Test
  void theNoticesHaveTheTextsFromTheJarsAndThoseThatTheJarsLack() {
    assertThat(NOTICES)
        .content()
        .contains(
            "This product bundles gRPC",
            "Eclipse Public License - v 2.0",
            "Neither the name of JLine",
            "The Legion of the Bouncy Castle",
            "The LevelDB Authors",
            "Julian R Seward");
  }

  @Test
  void theArchiveAndEachOfOurJarsHaveOurLicenseAndNotice() throws IOException {
    List<Path> ours = jars().stream().filter(jar -> jar.toString().matches(".*/kv-[^/]*")).toList();

    assertThat(ours).isNotEmpty();
    for (String name : List.of("LICENSE", "NOTICE")) {
      Path original = Path.of("../..", name);
      assertThat(Packages.TREE.resolve(name)).hasSameBinaryContentAs(original);
      for (Path jar : ours) {
        try (FileSystem files = FileSystems.newFileSystem(jar)) {
          assertThat(files.getPath("META-INF", name))
              .as("%s", jar)
              .hasSameBinaryContentAs(original);
        }
      }
    }
  }

  @Slow
  @Test
  void aMissingLicenseOrAnUpgradedNativeLibraryFailsTheBuild(@TempDir Path directory)
      throws Exception {
    new ZipOutputStream(Files.newOutputStream(directory.resolve("empty.jar"))).close();
    // On Windows, a path has a drive.
    Files.copy(directory.resolve("empty.jar"), directory.resolve("C:empty.jar"));
    Files.writeString(
        directory.resolve("dependencies"),
        """
        com.example:unknown:jar:1:compile:C:empty.jar
        org.slf4j:without-text:jar:1:compile:empty.jar
        org.rocksdb:rocksdbjni:jar:linux64:99:runtime:empty.jar
        """);
    String script =
        """
        "$1/bin/java" -XX:TieredStopAtLevel=1 -cp "$2/lib/*" "$3/java/ThirdParty.java" \\
          dependencies "$3/third-party" 1 . 2>&1 || echo "exit code $?"
        """;
    Path sources = Path.of("src/main").toAbsolutePath();

    assertThat(Bash.run(directory, script, System.getProperty("java.home"), Packages.TREE, sources))
        .contains(
            "com.example:unknown:1 has no license;",
            "org.slf4j:without-text:1 has no license text;")
        .containsPattern("org.rocksdb:rocksdbjni:[0-9.]+ is no longer a dependency")
        .endsWith("exit code 1\n");
  }

  private static List<Path> jars() throws IOException {
    try (Stream<Path> files = Files.walk(Packages.TREE.resolve("lib"))) {
      return files.filter(Files::isRegularFile).toList();
    }
  }
}
