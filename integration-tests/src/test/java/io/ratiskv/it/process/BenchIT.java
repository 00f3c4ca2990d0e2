package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code kv bench --start}, which starts its own three server processes. */
@Slow
class BenchIT {
  @TempDir Path folder;

  @Test
  void kvBenchStartsItsOwnServersMeasuresThemAndRemovesTheirData() throws IOException {
    Path data = folder.resolve("data");
    Path json = folder.resolve("result.json");
    KvProgram.Result bench =
        KvProgram.run(
            "bench",
            "--start",
            "--data",
            data.toString(),
            "--mix",
            "put=2,get=2,append=1",
            "--keys",
            "100",
            "--connections",
            "2",
            "--outstanding",
            "4",
            "--warm",
            "100ms",
            "--time",
            "1s",
            "--json",
            json.toString());

    assertThat(bench.exitCode()).as(bench.output()).isZero();
    assertThat(bench.output())
        .contains("\nput ", "\nget ", "\nappend ", "\nall ", "\nfailed: none\n", ", servers ");
    assertThat(Files.readString(json))
        .contains("\"failures\":{}", "\"unanswered\":0", "\"append\":{\"done\":");
    try (Stream<Path> left = Files.list(data)) {
      assertThat(left).isEmpty();
    }
  }
}
