package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.Run;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Slow
class BenchCommandTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--mix remove | --mix: 'remove' is not one of put, get, append, delete, increment, cas,"
            + " scan",
        "--keys 0 | --keys must be between 1 and 100000000, got 0",
        "--value 1048577 | --value must be between 0 and 1048576, got 1048577",
        "--rate 0 | --rate must be between 1 and 10000000, got 0",
        "--outstanding 0 | --outstanding must be between 1 and 16384, got 0",
        "--connections 0 | --connections must be between 1 and 10000, got 0",
        "--start --server-count 0 | --server-count must be between 1 and 9, got 0",
        "--start --server-count 1 --slow-follower | --slow-follower requires at least two servers",
        "--start --engine disk | engine must be memory or rocksdb, got 'disk'",
        "--start --watch-history 1KiB | watch-history must be at least 4MiB, got 1024 bytes",
        "--start --disk-cache 1KiB | disk-cache must be at least 1MiB, got 1024 bytes",
        "--start --max-data 0 | max-data must be at least 1, got 0",
        "--time 0s | '''0s'' is not a positive duration'",
        "--endpoints nowhere | --endpoints"
      })
  void benchRejectsInvalidOptions(String options, String message) {
    Run run = Run.kv(("bench " + options).split(" "));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(message);
    assertThat(run.out()).isEmpty();
  }

  @Test
  void startedServersUseTheChosenEngineAndAreReportedAsCold(@TempDir Path data) throws Exception {
    String bench = "bench --start --server-count 1 --engine rocksdb --time 1s --warm 1s --data";
    String[] words =
        Stream.concat(Stream.of(bench.split(" ")), Stream.of(data.toString()))
            .toArray(String[]::new);
    CompletableFuture<Run> run =
        CompletableFuture.supplyAsync(() -> Run.kv(words), Thread.ofPlatform()::start);

    await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> hasDatabase(data));
    assertThat(run.get().exitCode()).as(run.get().err()).isZero();
    assertThat(run.get().out()).contains("for the warm rate, use --warm 120s");
  }

  private static boolean hasDatabase(Path data) throws IOException {
    try (Stream<Path> files = Files.walk(data)) {
      return files.anyMatch(file -> file.endsWith("db/CURRENT"));
    }
  }
}
