package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limit on unread responses in a JVM that has less direct memory than heap. */
@Slow
class UnsentMemoryTest {
  @Test
  void unreadResponsesMayTakeAQuarterOfTheDirectMemory(@TempDir Path directory) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:MaxDirectMemorySize=64m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Allowance.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(Files.readAllLines(output)).contains("allowance: " + (16 << 20));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Prints the allowance of a new server. */
  static final class Allowance {
    private Allowance() {}

    public static void main(String[] arguments) throws IOException {
      InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      try (Security security = Security.open(SecurityConfig.NONE);
          HttpServer server = new HttpServer(address, security, List.of(), Duration.ofMinutes(1))) {
        System.out.println("allowance: " + server.unsentAllowance.get());
      }
    }
  }
}
