package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the launcher treats the JVM flags in the user's environment. */
@Slow
class JavaFlagsIT {
  private static final String INSTALL =
      "cp -r \"$1/bin\" .; ln -s \"$1/lib\" lib; touch cache; shift\n";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
  void aCommandRunsWithTheCollectorThatTheEnvironmentSelects(String variable) throws Exception {
    assertThat(run("env $1=-XX:+UseG1GC bin/kv --version", variable)).startsWith("kv ");
  }

  @ParameterizedTest
  @CsvSource({
    "get, KV_JAVA_OPTS=-XX:+UseG1Gc, Unrecognized VM option",
    "get, JAVA_TOOL_OPTIONS=-XX:+UseG1GC -XX:+UseSerialGC, garbage collectors",
    "get, JDK_JAVA_OPTIONS=-javaagent:missing.jar, missing.jar",
    "get, _JAVA_OPTIONS=-Xmx1k, heap",
    "server, KV_SERVER_JAVA_OPTS=-Xms2g -Xmx1g, heap"
  })
  void flagsThatKeepJavaFromStartingGiveExitCode8(String command, String setting, String reason)
      throws Exception {
    String printed =
        run("env \"$2\" bin/kv $1 --help 2>&1 > out || echo \"exit code $?\"", command, setting);

    assertThat(printed)
        .contains("Java does not start", reason)
        .doesNotContain("kv.Absent")
        .endsWith("exit code 8\n");
    assertThat(directory.resolve("out")).isEmptyFile();
  }

  @ParameterizedTest
  @CsvSource({
    "KV_SERVER_JAVA_OPTS=-Xmx64m, 5, 20, true",
    "KV_SERVER_JAVA_OPTS=-XX:MinHeapFreeRatio=80, 80, 100, false",
    "KV_JAVA_OPTS=-XX:MaxHeapFreeRatio=2, 0, 2, false",
    "KV_SERVER_JAVA_OPTS=@flags, 40, 100, false",
    "JAVA_TOOL_OPTIONS=-XX:VMOptionsFile=flags, 40, 100, false",
    "JAVA_TOOL_OPTIONS=-Xminf0.3 -XX:MaxHeapFreeRatio=50, 30, 50, false"
  })
  void aServerStartsWithTheUsersFreeRatiosAndThenLeavesThemAlone(
      String setting, int min, int max, boolean grows) throws Exception {
    Files.writeString(directory.resolve("flags"), "-XX:MinHeapFreeRatio=40\n");
    String printed =
        run(
            "env \"$1\" JDK_JAVA_OPTIONS='-XX:+PrintFlagsFinal -XshowSettings:properties'"
                + " bin/kv server --help 2>&1",
            setting);

    assertThat(printed)
        .containsPattern(" MinHeapFreeRatio += " + min + " ")
        .containsPattern(" MaxHeapFreeRatio += " + max + " ");
    assertThat(printed.contains("kv.heap.grows = true")).isEqualTo(grows);
    assertThat(printed).containsPattern(" ShrinkHeapInSteps += " + !grows + " ");
  }

  @Test
  void checkingTheFlagsStartsNoAgentAndOpensNoLogOfAServer() throws Exception {
    String script =
        """
        mkdir logs
        export KV_SERVER_JAVA_OPTS=-Xlog:gc:file=logs/gc-%p
        export KV_JAVA_OPTS=-XX:StartFlightRecording=filename=logs/recording-%p
        bin/kv server --help > out
        ls logs
        """;

    assertThat(run(script)).matches("gc-\\d+\nrecording-\\d+\n");
  }

  private String run(String script, Object... arguments) throws Exception {
    Object[] all = Stream.concat(Stream.of(Packages.TREE), Stream.of(arguments)).toArray();
    return Bash.run(directory, INSTALL + script, all);
  }
}
