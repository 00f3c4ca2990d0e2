package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher on macOS and Windows, as far as Linux can imitate them. */
class LauncherPlatformsIT {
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

  /** Only Git Bash is imitated: Java is the real one, and gets no argument of the user. */
  @Slow
  @Test
  void inGitBashTheArgumentsReachTheCommandThroughVariables() throws Exception {
    String printed =
        Bash.run(
            directory,
            """
            tar -xzf "$1"
            printf '#!/bin/sh\\necho "$2" | tee converted\\n' > cygpath && chmod +x cygpath
            OSTYPE=msys PATH=$PWD:$PATH ratis-kv-*/bin/kv '/a "*" \\' 2>&1 || cat converted
            ls ratis-kv-*/bin
            """,
            Packages.ARCHIVE);

    assertThat(printed).contains("unknown command '/a \"*\" \\'", "/lib\n", "kv.cmd");
  }

  @Slow
  @Test
  void aSystemThatHasOnlyInheritedTheOsTypeOfGitBashRunsTheCommandAsUsual() throws Exception {
    String printed =
        Bash.run(
            directory,
            "tar -xzf \"$1\"; OSTYPE=msys ratis-kv-*/bin/kv --version 2>&1",
            Packages.ARCHIVE);

    assertThat(printed).startsWith("kv ");
  }

  @Test
  void gitForWindowsChecksOutOnlyBatchFilesWithCrlf() throws Exception {
    assumeThat(Programs.isOnPath("git")).as("git").isTrue();
    String printed =
        Bash.run(
            directory,
            """
            git init -q clone && cd clone && cp "${1%/*}"/{.gitattributes,kv,kv.cmd,pom.xml} .
            git -c core.autocrlf=true add . && rm kv kv.cmd pom.xml
            git -c core.autocrlf=true checkout-index -af
            grep -l $'\\r' *
            """,
            LAUNCHER);

    assertThat(printed).isEqualTo("kv.cmd\n");
  }
}
