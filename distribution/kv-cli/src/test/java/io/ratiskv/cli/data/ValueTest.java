package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.cli.console.Shell;
import io.ratiskv.testing.Slow;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class ValueTest {
  private static Shell shell(InputStream in) {
    return new Shell(in, System.out, System.err, Map.of(), false, false, "kv");
  }

  @Test
  void aValueIsReadFromAFileUnlessALoopHasStartedToReadIt(@TempDir Path directory)
      throws Exception {
    Path list = Files.writeString(directory.resolve("list"), "a\nb 2\n");
    ValueArgument omitted = new ValueArgument(null, false, null);
    try (FileInputStream in = new FileInputStream(list.toFile())) {
      assertThat(omitted.read(shell(in))).asString(UTF_8).isEqualTo("a\nb 2\n");
    }
    try (FileInputStream in = new FileInputStream(list.toFile())) {
      assertThat(in.readNBytes(2)).hasSize(2);
      for (ValueArgument value : List.of(omitted, new ValueArgument("-", false, null))) {
        assertThatThrownBy(() -> value.read(shell(in))).hasMessageContaining("VALUE is missing");
      }
      assertThat(in.available()).isEqualTo(4);
    }
  }

  @Test
  void aHyphenAfterTwoHyphensIsDataUnlessStandardInputMayBeMeant(@TempDir Path directory)
      throws Exception {
    Path list = Files.writeString(directory.resolve("list"), "a\nb 2\n");
    ValueArgument hyphen = new ValueArgument("-", true, null);
    try (FileInputStream in = new FileInputStream(list.toFile())) {
      assertThatThrownBy(() -> hyphen.read(shell(in))).hasMessageContaining("omit VALUE");
      assertThat(in.readNBytes(2)).hasSize(2);
      assertThat(hyphen.read(shell(in))).asString(UTF_8).isEqualTo("-");
    }
  }

  /** A pipe does not reveal whether it was partly read, so the value is accepted with a warning. */
  @Test
  void aCommandThatConsumesThePipeOfAnEnclosingLoopPrintsAWarning() throws Exception {
    assumeThat(Path.of("/proc/self/fd")).exists();
    String told =
        "VALUE is missing or -, so it was read from the rest of the script's input, 2 lines";
    assertThat(errors("printf 'a\\nb\\nc\\n' | while read -r key; do \"$@\"; done")).contains(told);
    assertThat(errors("printf 'a\\nb\\nc\\n' | \"$@\"")).doesNotContain("VALUE");
  }

  @Test
  void anEmptyFileIsReadLikeAnyOtherFileButTheNullDeviceIsNoValue(@TempDir Path directory)
      throws Exception {
    assumeThat(Path.of("/dev/stdin")).exists();
    Path empty = Files.createFile(directory.resolve("empty"));
    assertThat(errors("\"$@\" -v < '%s'".formatted(empty))).contains("put: timed out");
    assertThat(errors("\"$@\" -- - < '%s'".formatted(empty))).contains("omit VALUE");
    assertThat(errors("\"$@\" -v < /dev/null")).contains("may be the value or the option");
  }

  /**
   * Runs a script in which "$@" is {@code kv put k}, and returns its standard error. No server is
   * listening.
   */
  private static String errors(String script) throws IOException {
    Process process =
        new ProcessBuilder(
                List.of(
                    "sh",
                    "-c",
                    script,
                    "sh",
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-cp",
                    System.getProperty("java.class.path"),
                    "io.ratiskv.cli.Kv",
                    "put",
                    "--endpoints=127.0.0.1:1",
                    "--timeout=1ms",
                    "k"))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    return new String(process.getErrorStream().readAllBytes(), UTF_8);
  }
}
