package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what an application is told about its JVM's limit on direct memory. */
@Slow
class LittleDirectMemoryTest {
  @TempDir Path directory;

  @Test
  void theLimitOfABuildpackIsNamedInOneWarningAndInATimeout() throws Exception {
    assertThat(outputWith("-XX:MaxDirectMemorySize=10M"))
        .filteredOn(line -> line.contains("10 MiB; start it with -XX:MaxDirectMemorySize=64m"))
        .satisfiesExactlyInAnyOrder(
            warning -> assertThat(warning).contains("WARN"),
            error -> assertThat(error).startsWith("failed: "));
  }

  @Test
  void aSmallHeapAloneIsNoReasonToNameTheFlag() throws Exception {
    assertThat(outputWith("-Xmx48m"))
        .anyMatch(line -> line.startsWith("failed: "))
        .noneMatch(line -> line.contains("MaxDirectMemorySize"));
  }

  private List<String> outputWith(String flag) throws Exception {
    Path output = directory.resolve("output");
    String members =
        "n1=127.0.0.1:%s/127.0.0.1:%s,n2=127.0.0.1:%s/127.0.0.1:%s"
            .formatted(FreePorts.next(4).toArray());
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                flag,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                members,
                directory.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
      return Files.readAllLines(output);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Runs a member without a quorum, and a second client whose call therefore times out. */
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws Exception {
      KvMember member = KvMember.builder("n1", arguments[0], Path.of(arguments[1])).start();
      try (member;
          KvClient kv = KvClient.builder().endpoints(KvMember.endpoints(arguments[0])).build()) {
        kv.withTimeout(Duration.ofMillis(100)).put("key", "value");
      } catch (KvException e) {
        System.out.println("failed: " + e.getMessage());
      }
    }
  }
}
