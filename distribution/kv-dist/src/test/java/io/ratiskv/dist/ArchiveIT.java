package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the unpacked archive works. The manuals' tests cover everything else. */
class ArchiveIT {
  @Test
  void theWildcardInTheContainerfileMatchesOnlyTheArchiveOfThisVersion(@TempDir Path directory)
      throws Exception {
    String script =
        """
        cd "$1/../.."
        for file in $(awk '$1 == "ADD" { print $2 }' "$1/Containerfile"); do echo "$PWD/$file"; done
        """;

    assertThat(Bash.run(directory, script, Path.of("").toAbsolutePath()).lines())
        .containsExactly(Packages.ARCHIVE.toString());
  }

  @Test
  void theUnpackedArchiveStartsAClusterWhoseSuggestedCommandStoresAValueInRocksDb(
      @TempDir Path directory) throws Exception {
    String script =
        """
        tar -xzf "$1" --strip-components 1
        # A file instead of the cache directory saves the CPU time of a class data archive.
        touch cache
        ln -s bin 'my tools (1)'
        KV_JAVA_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' 'my tools (1)/kv' dev --port $2 \\
          --data data --engine rocksdb --max-data 20GiB > dev.out &
        export KV_ENDPOINTS=127.0.0.1:$2 KV_TIMEOUT=3m
        until grep -qs ' put greeting' dev.out; do kill -0 $!; sleep 0.1; done
        eval "$(grep ' put greeting' dev.out)"
        bin/kv append greeting ', world'
        find data -name CURRENT | grep /db/ >&2
        bin/kv get greeting
        """;

    assertThat(Bash.run(directory, script, Packages.ARCHIVE, Ports.freeBlock(32_400) + 1))
        .isEqualToIgnoringNewLines("hello, world");
  }

  @Slow
  @Test
  void theCommandAndTheShellIssueCertificatesAlthoughBouncyCastleIsNotOnTheUsualClassPath(
      @TempDir Path directory) throws Exception {
    String script =
        """
        cp -r "$1/bin" .; ln -s "$1/lib" lib; touch cache
        bin/kv certificate peer n1
        echo 'certificate client billing' | bin/kv shell
        """;

    assertThat(Bash.run(directory, script, Packages.TREE)).contains("peer/n1", "client/billing");
    assertThat(Packages.TREE.resolve("lib")).isDirectoryNotContaining("glob:**/bc*.jar");
  }

  @Test
  void everyFileThatTheReadmeLinksToIsInTheArchive() throws Exception {
    String readme = Files.readString(Packages.TREE.resolve("README.md"));
    assertThat(Pattern.compile("]\\(([^):#]+)[)#]").matcher(readme).results())
        .isNotEmpty()
        .allSatisfy(link -> assertThat(Packages.TREE.resolve(link.group(1))).exists());
  }

  @Test
  void theProtocolFilesAreWhereTheGrpcExampleExpectsThem() {
    String include = "kv-protocol/src/main/proto";
    assertThat(Packages.TREE.resolve("examples/client.py")).content().contains("-I " + include);
    assertThat(Packages.TREE.resolve(include + "/ratiskv/v1"))
        .isDirectoryContaining("glob:**/kv.proto")
        .isDirectoryContaining("glob:**/admin.proto");
  }

  @Test
  void theOnlyJavaFilesInTheArchiveAreExamples() throws Exception {
    try (Stream<Path> files = Files.walk(Packages.TREE)) {
      assertThat(files.filter(file -> file.toString().endsWith(".java")))
          .isNotEmpty()
          .allMatch(file -> file.startsWith(Packages.TREE.resolve("examples")));
    }
  }
}
