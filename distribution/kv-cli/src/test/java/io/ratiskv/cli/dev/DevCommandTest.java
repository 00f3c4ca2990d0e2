package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class DevCommandTest {
  @Test
  void devPrintsAProgressMessageBeforeStartingTheServers(@TempDir Path directory)
      throws IOException {
    String file = Files.createFile(directory.resolve("file")).toString();
    Run run = Run.kv("dev", "--port", Integer.toString(FreePorts.next()), "--data", file);
    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).startsWith("Starting three servers ... ");
  }
}
