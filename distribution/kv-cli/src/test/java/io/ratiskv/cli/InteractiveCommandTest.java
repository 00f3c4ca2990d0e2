package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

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
            put "" hello          # No key, and no other one in its place
            put hello world
            put path 'C:\\new'
            kv append path "
            pass!!word"
            get path
            txn put state "" put other 1
            txn when state value "" then get path else get hello
            """);
    assertThat(run.out()).isEqualTo("C:\\new\npass!!wordpath\tC:\\new\npass!!word\n");
    assertThat(run.err()).contains("key");
    assertThat(run.exitCode()).isNotZero();
    assertThat(shell(cluster, "get hello state").out()).isEqualTo("hello\tworld\nstate\t\n");
  }

  @Test
  void aCommandDoesNotReadItsValueFromTheFollowingLines(TestCluster cluster) {
    Run run = shell(cluster, "put a 1\nput a\nappend a --lines\nget a\n");
    assertThat(run.err())
        .contains("cannot read standard input: not available to commands in 'kv shell'");
    assertThat(run.out()).endsWith("1");
    assertThat(run.exitCode()).isEqualTo(3);
  }

  @Test
  void anApostropheDoesNotSwallowTheFollowingLines(TestCluster cluster) {
    Run run =
        shell(
            cluster, "put b O'Brien\nput c Smith\nput d D'Arcy\nput e 'it'\\''s\nfine'\nget c e\n");

    assertThat(run.err()).contains("line 1: an apostrophe", "line 3: an apostrophe");
    assertThat(run.out()).isEqualTo("c\tSmith\ne\tit's\nfine\n");
    assertThat(run.exitCode()).isEqualTo(2);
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
