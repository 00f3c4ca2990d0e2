package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member on a Java runtime with few modules, as {@code jlink} creates it. */
@Slow
class SmallRuntimeTest {
  @TempDir Path directory;

  @Test
  void aMemberNeedsOnlyTheModulesThatTheManualNames() throws Exception {
    assertThat(outputWith("java.logging", "java.management")).contains("read: value");
  }

  @Test
  void theStartNamesTheModulesThatAreMissing() throws Exception {
    assertThat(outputWith()).contains("--add-modules java.logging,java.management");
  }

  private String outputWith(String... modules) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // Logback needs java.xml.
                "--limit-modules=java.xml," + String.join(",", modules),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName(),
                KvMemberTest.members("n1"),
                directory.resolve("data").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Writes and reads a key. */
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) throws Exception {
      try (KvMember member = KvMember.builder("n1", arguments[0], Path.of(arguments[1])).start()) {
        if (member.awaitRunning(Duration.ofMinutes(1))) {
          KvClient kv = member.client();
          kv.put("key", "value");
          System.out.println("read: " + kv.get("key").valueAsString());
        }
      }
    }
  }
}
