package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.BeforeRelease;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that projects outside the checkout build and run with only the release packages. */
@Slow
class MavenRepositoryIT {
  private static final Pattern OUR_DEPENDENCY =
      Pattern.compile("<dependency>\\s*<groupId>io.ratiskv</groupId>\\s*<artifactId>([^<]+)");
  private static final Path JAVA_BIN = Path.of(System.getProperty("java.home"), "bin");

  @TempDir static Path directory;

  @BeforeAll
  static void unpack() throws Exception {
    String script =
        """
        mkdir 'the archive' zip
        tar -xzf "$1" --strip-components 1 -C 'the archive'
        touch 'the archive/cache'
        cd zip
        "$2" -xf "$3"
        """;
    Bash.run(directory, script, Packages.ARCHIVE, JAVA_BIN.resolve("jar"), Packages.REPOSITORY);
  }

  @Test
  void theZipHasEveryLibraryOfTheBomWithSourcesChecksumsAndAStandalonePom() throws IOException {
    Path group = directory.resolve("zip/io/ratiskv");
    List<String> libraries = ourDependencies(file(group.resolve("kv-bom"), "\\.pom"));

    assertThat(libraries).contains("kv-client", "kv-spring-boot-starter", "kv-testkit");
    for (String library : libraries) {
      for (String suffix : List.of("[0-9]\\.jar", "-sources\\.jar", "\\.pom")) {
        Path file = file(group.resolve(library), suffix);
        assertThat(file).hasDigest("SHA-1", Files.readString(Path.of(file + ".sha1")).strip());
      }
      assertThat(ourDependencies(file(group.resolve(library), "\\.pom"))).isSubsetOf(libraries);
    }
    for (String name : Stream.concat(libraries.stream(), Stream.of("kv-bom")).toList()) {
      assertThat(file(group.resolve(name), "\\.pom"))
          .content()
          .doesNotContain("<parent>", "${", "<scope>test", "bouncycastle", "<artifactId>kv-cli<");
    }
  }

  @Test
  void onlyKvRocksDbBringsRocksDbAndItDoesSoOnEveryPlatform() throws IOException {
    Path group = directory.resolve("zip/io/ratiskv");
    for (String library : ourDependencies(file(group.resolve("kv-bom"), "\\.pom"))) {
      Path pom = file(group.resolve(library), "\\.pom");
      if (library.equals("kv-rocksdb")) {
        assertThat(pom).content().containsSubsequence("rocksdbjni", "!linux", "rocksdbjni");
      } else {
        assertThat(pom).content().doesNotContain("rocksdb");
      }
    }
  }

  @Test
  void aCopyOfThePlainExamplesBuildsAndRunsWithTheZip() throws Exception {
    String script =
        """
        cp -R 'the archive/examples' copy
        KV_JAVA_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' 'the archive/bin/kv' dev --port $1 >&2 &
        mvn -f copy "-Dratis-kv.repository=$2" compile >&2
        'the archive/bin/kv' status --endpoints 127.0.0.1:$1 --wait 1m >&2
        mvn -f copy "-Dratis-kv.repository=$2" exec:java -Dexec.mainClass=PageViews -Dexec.args=127.0.0.1:$1
        """;

    assertThat(withMaven(script, Ports.freeBlock(14_400) + 1, directory.resolve("zip").toUri()))
        .contains("views/contact 1\nviews/home 3\nviews/news 1\n");
  }

  @BeforeRelease
  @Test
  void theSpringExampleBuildsAndRunsInTheUnpackedArchive() throws Exception {
    assumeThat(Programs.isOnPath("curl")).as("curl").isTrue();
    String script =
        """
        cd 'the archive/examples/spring-boot'
        mvn package >&2
        "$1" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -jar target/shop.jar --server.address=127.0.0.1 \
          --server.port=$2 --ratiskv.member.members=n1=127.0.0.1:$3/127.0.0.1:$4 >&2 &
        until curl -sf -X POST 127.0.0.1:$2/orders/apples; do kill -0 $!; sleep 0.2; done
        """;

    assertThat(
            withMaven(
                script,
                JAVA_BIN.resolve("java"),
                FreePorts.next(),
                FreePorts.next(),
                FreePorts.next()))
        .as("the invoice number")
        .isEqualTo("1");
  }

  /**
   * Runs a script in which {@code mvn} has a new local repository. That repository links to the
   * third-party artifacts of this build's repository, and starts with nothing of our group.
   */
  private static String withMaven(String script, Object... arguments) throws Exception {
    Path local = Files.createTempDirectory(directory, "local");
    Path shared = Path.of(System.getProperty("kv.local.repository", ""));
    linkEntries(shared, local, "io");
    linkEntries(shared.resolve("io"), Files.createDirectory(local.resolve("io")), "ratiskv");
    String mvn =
        """
        export MAVEN_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
        mvn() { '%s/bin/mvn' -B -q '-Dmaven.repo.local=%s' "$@"; }
        """
            .formatted(System.getProperty("kv.maven.home"), local);
    String printed = Bash.run(directory, mvn + script, arguments);
    assertThat(local.resolve("io/ratiskv/kv-client")).isDirectory();
    return printed;
  }

  private static void linkEntries(Path from, Path to, String except) throws IOException {
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(one -> !one.endsWith(except)).toList()) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
      }
    }
  }

  private static List<String> ourDependencies(Path pom) throws IOException {
    return OUR_DEPENDENCY
        .matcher(Files.readString(pom))
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  /** Returns the artifact's only file whose name ends with a match of the pattern. */
  private static Path file(Path artifact, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(artifact.resolve(Packages.VERSION))) {
      List<Path> found = files.filter(file -> file.toString().matches(".*" + suffix)).toList();
      assertThat(found).as("%s in %s", suffix, artifact).hasSize(1);
      return found.get(0);
    }
  }
}
