package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompletionTest {
  @TempDir private Path directory;

  @Slow
  @ParameterizedTest
  @CsvSource({"kv incr, increment", "kv get --js, --json", "kv member li, list"})
  void bashCompletesCommandsAndOptions(String line, String completed) throws Exception {
    Run run = Run.kv("completion", "bash");
    assertThat(run.exitCode()).isZero();
    Path script = Files.write(directory.resolve("kv.bash"), run.bytes());
    int last = line.split(" ").length - 1;
    // Prints the completions for the last word, using the function that picocli's script defines.
    String complete =
        "source %s; COMP_WORDS=(%s); COMP_CWORD=%d; _complete_kv; echo ${COMPREPLY[@]}"
            .formatted(script, line, last);
    assertThat(bash(complete).split("\\s+")).contains(completed);
  }

  @Test
  void theFishScriptCompletesCommandsAndTheirOptions() {
    assertThat(Run.kv("completion", "fish").out())
        .contains("-a get -d 'Prints the values of keys.'\n")
        .containsPattern("'__fish_seen_subcommand_from get' -l json -d 'Print ");
  }

  private static String bash(String command) throws IOException, InterruptedException {
    Process process;
    try {
      process = new ProcessBuilder("bash", "-c", command).redirectErrorStream(true).start();
    } catch (IOException e) {
      assumeThat(e).as("there is no bash").isNull();
      throw e;
    }
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return printed;
  }
}
