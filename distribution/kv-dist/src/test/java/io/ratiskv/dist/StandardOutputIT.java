package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the launcher keeps logs out of the commands' output. */
@Slow
class StandardOutputIT {
  private static final String INSTALL =
      """
      cp -r "$1/bin" .; ln -s "$1/lib" lib; touch cache
      quick='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
      """;

  @TempDir Path directory;

  @Test
  void onlyAServerPrintsTheLogOfItsJvmToStandardOutput() throws Exception {
    List<Integer> ports = FreePorts.next(2);
    String script =
        """
        export KV_JAVA_OPTS="$quick -Xlog:gc" KV_ENDPOINTS=127.0.0.1:$2 KV_TIMEOUT=3m
        bin/kv server --id n1 --servers n1=$KV_ENDPOINTS/127.0.0.1:$3 --data data > server.out &
        echo before
        bin/kv import /dev/fd/5 5< <(echo greeting,hello)
        bin/kv shell << END
        lock a -- echo child
        scan
        lock a -- echo again
        END
        bin/kv backup - 2> log | cat > backup
        bin/kv offline verify backup >&2
        bin/kv bench --warm 100ms --time 1s --json /dev/stdout | grep -c '^{'
        grep -l 'Using Serial' server.out log
        """;

    assertThat(Bash.run(directory, INSTALL + script, Packages.TREE, ports.get(0), ports.get(1)))
        .isEqualTo("before\nchild\ngreeting\thello\nagain\n1\nserver.out\nlog\n");
  }

  @Test
  void theFlagsForServersReachNoOtherCommandAndYieldToAnOverride() throws Exception {
    String script =
        """
        export KV_SERVER_JAVA_OPTS='-Xms96m -Xmx96m'
        heap() {
          KV_JAVA_OPTS="$quick -XX:+PrintCommandLineFlags $1" bin/kv $2 --help > out 2>&1
          echo $(($(grep -o 'MaxHeapSize=[0-9]*' out | cut -d= -f2) >> 20))
        }
        heap '' server
        heap -Xmx64m server
        heap -Xmx128m server
        [ "$(heap '' config)" = 96 ] || echo default
        """;

    assertThat(Bash.run(directory, INSTALL + script, Packages.TREE))
        .isEqualTo("96\n64\n128\ndefault\n");
  }

  @Test
  void standardErrorIsEscapedOnlyIfItIsATerminalItself() throws Exception {
    assumeThat(Programs.isOnPath("script") && OS.LINUX.isCurrentOs()).as("script").isTrue();
    String script =
        """
        export WORD=$'\\e[2K'
        script -qc 'bin/kv get key "--$WORD" < /dev/null > /dev/null' /dev/null | grep error:
        script -qc 'bin/kv get key "--$WORD" 2> file' /dev/null > /dev/null
        grep error: file
        """;

    assertThat(Bash.run(directory, INSTALL + script, Packages.TREE).lines())
        .satisfiesExactly(
            onTerminal -> assertThat(onTerminal).contains("--\\x1b[2K"),
            inFile -> assertThat(inFile).contains("--\033[2K"));
  }

  @Test
  void noVariableOfTheJvmAddsToAnAppendedFile() throws Exception {
    String script =
        """
        for variable in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS; do
          env $variable='-Xlog:gc -XX:+PrintCommandLineFlags' bin/kv --version >> versions
        done
        cat versions
        """;

    assertThat(Bash.run(directory, INSTALL + script, Packages.TREE)).matches("(kv \\S+\n){3}");
  }

  @Test
  void aCommandWritesToASocketDuringAFlightRecordingWithoutStandardError() throws Exception {
    String script =
        """
        export JAVA_TOOL_OPTIONS=-XX:StartFlightRecording=disk=false
        bin/kv backup -h > /dev/tcp/127.0.0.1/$2 2>&-
        """;
    try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Bash.run(directory, INSTALL + script, Packages.TREE, port.getLocalPort());
      try (Socket socket = port.accept()) {
        assertThat(socket.getInputStream().readAllBytes())
            .asString()
            .startsWith("Writes a consistent backup");
      }
    }
  }
}
