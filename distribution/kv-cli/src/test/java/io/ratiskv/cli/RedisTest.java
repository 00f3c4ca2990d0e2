package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Redis port of a server and of {@code kv redis}. */
@Slow
class RedisTest {
  private static final List<Integer> PORTS = FreePorts.next(5);
  private static final Map<String, String> ENVIRONMENT =
      Map.of(Endpoints.VARIABLE, at(0).toString());

  private static LocalServers server;

  private static Member.Endpoint at(int port) {
    return new Member.Endpoint("127.0.0.1", PORTS.get(port));
  }

  @BeforeAll
  static void start(@TempDir Path directory) {
    Member self = new Member("n1", at(0), at(1));
    Shell shell =
        new Shell(
            new ByteArrayInputStream(new byte[0]),
            System.out,
            System.err,
            Map.of(),
            false,
            false,
            "kv");
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(self), directory.resolve("n1"))
            .http(at(2))
            .redis(at(3))
            .build();
    server = LocalServers.start(shell, List.of(config));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** Sends an inline Redis command followed by QUIT, and returns the raw replies. */
  private static String send(int port, String command) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), PORTS.get(port))) {
      socket.getOutputStream().write((command + "\r\nQUIT\r\n").getBytes(US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }

  @Test
  void aServerWithARedisPortServesRedisClientsAndCountsTheirCommands() throws IOException {
    assertThat(Run.kv(ENVIRONMENT, new byte[0], "put", "greeting", "hello").exitCode()).isZero();
    assertThat(send(3, "GET greeting")).isEqualTo("$5\r\nhello\r\n+OK\r\n");
    try (InputStream metrics = URI.create("http://" + at(2) + "/metrics").toURL().openStream()) {
      assertThat(new String(metrics.readAllBytes(), US_ASCII))
          .contains("ratiskv_redis_commands_total 2.0", "ratiskv_redis_connections ");
    }
    assertThat(send(3, "FLUSHDB")).startsWith("-ERR").contains("--redis-allow-flush");
  }

  @Test
  void kvRedisProxiesRedisCommandsUntilItIsStopped() throws Exception {
    String address = at(4).toString();
    FutureTask<Run> command =
        new FutureTask<>(() -> Run.kv(ENVIRONMENT, new byte[0], "redis", "--listen", address));
    Thread thread = new Thread(command);
    thread.start();
    await().ignoreExceptions().until(() -> send(4, "SET a b").equals("+OK\r\n+OK\r\n"));
    assertThat(send(4, "FLUSHALL")).startsWith("-ERR").contains("--redis-allow-flush");
    thread.interrupt();
    assertThat(command.get().exitCode()).isZero();
    assertThat(Run.kv(ENVIRONMENT, new byte[0], "get", "a").out()).isEqualTo("b");
  }

  @Test
  void kvRedisFlushesIfItsSettingAllowsIt() throws Exception {
    assertThat(Run.kv(ENVIRONMENT, new byte[0], "put", "old", "1").exitCode()).isZero();
    String[] words = {"redis", "--listen", at(4).toString(), "--redis-allow-flush"};
    FutureTask<Run> command = new FutureTask<>(() -> Run.kv(ENVIRONMENT, new byte[0], words));
    Thread thread = new Thread(command);
    thread.start();
    await().ignoreExceptions().until(() -> send(4, "FLUSHDB").equals("+OK\r\n+OK\r\n"));
    thread.interrupt();
    assertThat(command.get().exitCode()).isZero();
    assertThat(Run.kv(ENVIRONMENT, new byte[0], "get", "old").exitCode()).isOne();
  }

  @Test
  void kvRedisRejectsANonLoopbackAddress() {
    Run run = Run.kv(ENVIRONMENT, new byte[0], "redis", "--listen", "0.0.0.0:1");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("0.0.0.0:1", "--insecure-plain-text");
  }
}
