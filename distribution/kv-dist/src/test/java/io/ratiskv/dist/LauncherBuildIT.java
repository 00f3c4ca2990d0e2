package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which jars the launcher accepts, and which Maven it builds a checkout with. Scripts that
 * fail stand in for both Mavens.
 */
@Slow
@EnabledOnOs(OS.LINUX)
class LauncherBuildIT {
  @ParameterizedTest
  @CsvSource({"true, mvn", "false, mvnw"})
  void theLauncherUsesTheWrapperOnlyIfNoMavenIsInstalled(
      boolean isInstalled, String expected, @TempDir Path directory) throws Exception {
    String script =
        """
        mkdir -p bin 'the checkout/distribution'
        ln -s /usr/bin/* bin
        rm -f bin/mvn
        cp "$1/kv" 'the checkout'
        cp "$1/distribution/build-checkout.sh" 'the checkout/distribution'
        touch 'the checkout/pom.xml'
        echo 'echo "built by ${0##*/}."; exit 1' > 'the checkout/mvnw'
        chmod +x 'the checkout/mvnw'
        if $2; then cp 'the checkout/mvnw' bin/mvn; fi
        PATH=$PWD/bin JAVA_HOME=$3 "$BASH" 'the checkout/kv' --version 2>&1 || echo "exit code $?"
        """;
    Path checkout = Path.of("../..").toAbsolutePath();

    assertThat(Bash.run(directory, script, checkout, isInstalled, System.getProperty("java.home")))
        .contains("built by " + expected + ".")
        .endsWith("exit code 8\n");
  }

  @Test
  void anInstallationWithoutItsJarsIsReportedAsIncomplete(@TempDir Path directory)
      throws Exception {
    String script =
        """
        mkdir bin lib
        cp "$1" bin
        JAVA_HOME=$2 bin/kv --version 2>&1 || echo "exit code $?"
        """;
    Path launcher = Packages.TREE.resolve("bin/kv");

    assertThat(Bash.run(directory, script, launcher, System.getProperty("java.home")))
        .contains("lib is incomplete")
        .endsWith("exit code 8\n");
  }

  @ParameterizedTest
  @CsvSource({"cli", "ratis"})
  void theLauncherRefusesTheJarsOfTwoReleases(String module, @TempDir Path directory)
      throws Exception {
    String script =
        """
        mkdir bin lib
        cp "$1" bin
        touch cache lib/kv-{cli,client,ratis}-0.12.0.jar "lib/kv-$2-0.11.0.jar"
        JAVA_HOME=$3 bin/kv --version 2>&1 || echo "exit code $?"
        """;
    Path launcher = Packages.TREE.resolve("bin/kv");

    assertThat(Bash.run(directory, script, launcher, module, System.getProperty("java.home")))
        .contains("several releases", "kv-" + module + "-0.11.0.jar", "unpack the archive again")
        .endsWith("exit code 8\n");
  }
}
