package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the launcher finds and starts Java. */
class LauncherJavaIT {
  private static final Path LAUNCHER = Path.of("../../kv").toAbsolutePath();

  @TempDir Path directory;

  /** On a Mac without a JDK, {@code java} is such a stub. */
  @Test
  void theLauncherNamesTheRemedyIfJavaDoesNotRun() throws Exception {
    String printed =
        Bash.run(
            directory,
            """
            printf '#!/bin/sh\\nexit 1\\n' > java && chmod +x java
            JAVA_HOME= PATH=$PWD:$PATH "$1" dev 2>&1 || echo "exit code $?"
            """,
            LAUNCHER);

    assertThat(printed).contains("does not run: install a JDK", "JAVA_HOME", "exit code 8");
  }
}
