package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;

/** Restarts servers that have exited, as systemd does with the Debian package's unit. */
final class Supervisor {
  private static final Path UNIT =
      Path.of("../distribution/kv-dist/src/main/deb/systemd/ratis-kv.service");

  private final KvProcesses servers;
  private final Properties unit = new Properties();

  Supervisor(KvProcesses servers) throws IOException {
    this.servers = servers;
    try (Reader lines = Files.newBufferedReader(UNIT)) {
      unit.load(lines);
    }
    assertThat(unit.getProperty("Restart")).isEqualTo("on-failure");
    assertThat(unit.getProperty("StartLimitIntervalSec"))
        .as("gives up after some starts")
        .isEqualTo("0");
  }

  /**
   * Starts the servers that are down.
   *
   * @param codes the exit codes that are allowed for the new processes
   * @throws AssertionError if a server exited with a code after which systemd wouldn't restart it
   */
  void look(Integer... codes) throws IOException {
    for (ServerProcess server : servers.all()) {
      if (!server.isRunning()) {
        String code = Integer.toString(server.awaitEnd(Duration.ZERO));
        assertThat(unit.getProperty("RestartPreventExitStatus").split(" ", -1))
            .as("after these, systemd doesn't start %s: %s", server.id(), server.lastOutput())
            .doesNotContain(code, "0");
        servers.start(server, codes);
      }
    }
  }
}
