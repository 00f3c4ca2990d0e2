package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs shell scripts. */
final class Bash {
  /** Exits at the first failure, and stops the script's background jobs at its end. */
  private static final String PROLOGUE =
      "set -euo pipefail; trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT\n";

  private Bash() {}

  /**
   * Runs a script that must succeed, and returns its standard output. Skips the test without bash.
   *
   * @param arguments the script's {@code $1}, {@code $2} and so on
   */
  static String run(Path directory, String script, Object... arguments)
      throws IOException, InterruptedException {
    assumeThat(Programs.isOnPath("bash")).as("bash").isTrue();
    Path out = directory.resolve("bash.out");
    Path err = directory.resolve("bash.err");
    Process process =
        Programs.builder(
                Stream.concat(
                        Stream.of("bash", "-c", PROLOGUE + script, "bash"), Stream.of(arguments))
                    .map(Object::toString)
                    .toArray(String[]::new))
            .directory(directory.toFile())
            .redirectInput(new File("/dev/null"))
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      boolean exited = process.waitFor(5, TimeUnit.MINUTES);
      String printed = Files.readString(out);
      assertThat(exited ? "exit code " + process.exitValue() : "still running")
          .as("%s%nprinted:%n%s%s", script, printed, Files.readString(err))
          .isEqualTo("exit code 0");
      return printed;
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
