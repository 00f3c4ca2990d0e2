package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class ServerJoinTest {
  private static final String ALONE = "n1=h1:7001/h1:7101";

  @Test
  void aJoiningServerRequiresTheOtherServersToBeListed(@TempDir Path directory) {
    Run run =
        Run.kv("server", "--join", "--id", "n1", "--servers", ALONE, "--data", directory + "/data");
    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE.number());
    assertThat(run.err()).contains("--join", "--servers names this server alone");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void theJoinFlagStaysEnabledWhenItsVariableIsAlsoSet(@TempDir Path directory) {
    Run run =
        Run.kv(
            Map.of("KV_JOIN", "true", "KV_SERVERS", ALONE, "KV_DATA", directory + "/data"),
            new byte[0],
            "server",
            "--join",
            "--id=n1");
    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE.number());
    assertThat(run.err()).contains("--join", "--servers names this server alone");
  }
}
