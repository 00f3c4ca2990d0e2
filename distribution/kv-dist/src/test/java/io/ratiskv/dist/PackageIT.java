package io.ratiskv.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs the Debian package into an empty directory, then starts, uses and removes it. {@link
 * ManualIT} covers the archive.
 */
@Slow
class PackageIT {
  @TempDir Path folder;

  @Test
  void theDebianPackageCanBeInstalledUsedAndRemoved() throws Exception {
    assumeThat(Programs.isOnPath("dpkg")).as("dpkg").isTrue();
    assertThat(use(Packages.DEBIAN)).endsWith("all well\n");
  }

  private String use(Path packed) throws IOException, InterruptedException {
    Path out = folder.resolve("out");
    Path root = Files.createDirectory(folder.resolve("root"));
    Process process =
        Programs.builder(
                "bash",
                "src/test/sh/use-package.sh",
                packed.toString(),
                root.toString(),
                Integer.toString(FreePorts.next()),
                Integer.toString(FreePorts.next()))
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).as(Files.readString(out)).isTrue();
      String printed = Files.readString(out);
      System.out.println(printed);
      assertThat(process.exitValue()).as(printed).isZero();
      return printed;
    } finally {
      process.destroy();
    }
  }
}
