package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Slow
@ExtendWith(KvClusterExtension.class)
class InteractiveCommandTest {
  private static Run shell(TestCluster cluster, String lines) {
    String endpoints = String.join(",", cluster.endpoints());
    return Run.kv(Map.of(), lines.getBytes(UTF_8), "shell", "--endpoints", endpoints);
  }

  @Test
  void theShellStoresWhatWasTyped(TestCluster cluster) {
    Run run =
        shell(
            cluster,
            """
            put hello world       # A comment
            put path 'C:\\new'
            kv append path "
            pass!!word"
            get path
            txn put state "" put other 1
            txn when state value "" then get path else get hello
            put "" hello          # No key, and no other one in its place
            """);
    assertThat(run.out()).isEqualTo("C:\\new\npass!!wordpath\tC:\\new\\x0apass!!word\n");
    assertThat(run.err()).contains("key");
    assertThat(run.exitCode()).isNotZero();
    assertThat(shell(cluster, "get hello state").out()).isEqualTo("hello\tworld\nstate\t\n");
  }

  @Test
  void aCommandDoesNotReadItsValueFromTheFollowingLines(TestCluster cluster) {
    for (String command : List.of("put a", "append a --lines")) {
      Run run = shell(cluster, "put a 1\n" + command + "\nget a\n");
      assertThat(run.err()).contains("not available to commands in 'kv shell'");
      assertThat(run.exitCode()).isEqualTo(3);
      assertThat(shell(cluster, "get a").out()).isEqualTo("1");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "import missing.csv | 2",
        "pt a 1 | 2",
        "put name O'Brien | 2",
        "put a -h | 2",
        "increment kept | 3",
        "lock job -- false | 1"
      })
  void aScriptStopsAtItsFirstError(String line, int exitCode, TestCluster cluster) {
    Run run = shell(cluster, "put kept text\n\n" + line + "\ndelete kept\n");
    assertThat(run.exitCode()).isEqualTo(exitCode);
    assertThat(run.err()).endsWith("the script stopped at line 3; no later line was run\n");
    assertThat(shell(cluster, "get kept").out()).isEqualTo("text");
  }

  @Test
  void aScriptContinuesAfterAMissingKeyAndAFailedCondition(TestCluster cluster) {
    Run run =
        shell(
            cluster,
            "get none\ndelete none\nput none 1 --if-exists\nput e 'it'\\''s\nfine'\nget e\n");
    assertThat(run.out()).isEqualTo("it's\nfine");
    assertThat(run.exitCode()).isEqualTo(9);
  }

  @Test
  void theExitCodeIsThatOfTheLastLineThatFailed(TestCluster cluster) {
    assertThat(shell(cluster, "put a 1\nget a\n").exitCode()).isZero();
    assertThat(shell(cluster, "get nothing\nput a 2 --if-absent\nget a\n").exitCode()).isEqualTo(9);
    assertThat(shell(cluster, "get nothing\nexit\nget a\n").exitCode()).isEqualTo(1);
    Run open = shell(cluster, "get a\nput b 'x\nget a\n");
    assertThat(open.err()).contains("line 2: unterminated quote");
    assertThat(open.exitCode()).isEqualTo(2);
  }
}
