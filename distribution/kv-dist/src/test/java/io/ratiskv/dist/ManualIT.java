package io.ratiskv.dist;

import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands in the manuals, except for those of {@link ManualOperationsIT}. */
@Slow
class ManualIT {
  /** One directory for all pages, so that they share the class data archives. */
  @TempDir static Path folder;

  private static ManualShell shell;

  @BeforeAll
  static void install() throws Exception {
    shell = ManualShell.install(folder, 14_000);
  }

  /** Pages that are named together run in one shell, and so share the cluster of the first. */
  @ParameterizedTest
  @Timeout(value = ManualShell.MINUTES_PER_PAGE + 1, unit = TimeUnit.MINUTES)
  @ValueSource(
      strings = {"quickstart.md", "client.md watches.md", "recipes.md", "http.md", "embedded.md"})
  void everyCommandPrintsTheOutputShownInTheManual(String pages) throws Exception {
    shell.runCommands(pages.split(" "));
  }
}
