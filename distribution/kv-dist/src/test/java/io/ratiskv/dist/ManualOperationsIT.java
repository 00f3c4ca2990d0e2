package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.BeforeRelease;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands in the operations manual with the {@link Incidents} that they remedy. They
 * start over a hundred JVMs.
 */
@BeforeRelease
class ManualOperationsIT {
  @TempDir static Path folder;

  private static ManualShell shell;

  @BeforeAll
  static void install() throws Exception {
    shell = ManualShell.install(folder, 32_000);
  }

  @Test
  @Timeout(value = ManualShell.MINUTES_PER_PAGE + 1, unit = TimeUnit.MINUTES)
  void everyCommandPrintsTheOutputShownInTheManual() throws Exception {
    shell.runCommands(Incidents.addTo(Incidents.pages()));
  }

  @Test
  void theRollingRestartStopsNoFurtherServerAfterOneHasFailed() throws Exception {
    String loop =
        Manual.read(Files.readString(Path.of("../../docs", "operations.md"))).commands().stream()
            .map(Manual.Command::line)
            .filter(line -> line.contains("stop $n; start $n"))
            .findFirst()
            .orElseThrow();

    shell.run("stop() { echo $1 >> stopped; }; start() { :; }; kv() { return 6; }\n" + loop);

    assertThat(folder.resolve("stopped")).hasContent("n1");
  }
}
