package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailedSelectTest extends RedisPort {
  private static final String REJECTED = "-ERR this connection's last SELECT failed";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT 1",
        "SELECT -1",
        "SELECT staging",
        "SELECT",
        "SELECT 0 1",
        "MULTI;SELECT 1;SET k new;EXEC",
        "MULTI;SET k new;SELECT 1;EXEC",
        "MULTI;SELECT 0;SELECT 1;SET k new;SELECT 0;EXEC",
        "SELECT 1;MULTI;SET k new;EXEC",
        "SELECT 1;MULTI;SELECT 0;DISCARD"
      })
  void nothingIsWrittenAfterASelectHasFailed(String commands) throws IOException {
    kv.put("k", "old");
    assertThat(send(commands + ";SET k new")).last().asString().startsWith(REJECTED);
    assertThat(kv.get("k").valueAsString()).isEqualTo("old");
  }

  @Test
  void everyKindOfDataCommandFailsAndConnectionCommandsWork() throws IOException {
    String data =
        "GET k;MGET k;TTL k;DEL k;WATCH k;KEYS *;SCAN 0;DBSIZE;FLUSHDB;FLUSHALL;EVAL return 0";
    assertThat(send("SELECT 1;" + data).stream().skip(1))
        .hasSameSizeAs(data.split(";", -1))
        .allMatch(reply -> reply.startsWith(REJECTED));
    assertThat(send("SELECT 1;PING;CLIENT SETNAME me"))
        .containsExactly("-ERR DB index is out of range", "+PONG", "+OK");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT 0;INCR k", "RESET;INCR k", "MULTI;SELECT 0;INCR k;EXEC"})
  void dataCommandsWorkAgainInDatabaseZero(String commands) throws IOException {
    assertThat(send("SELECT 1;" + commands + ";INCR k")).last().isEqualTo(":2");
  }

  /** Pipelines the commands, which semicolons separate, and returns the lines of their replies. */
  private static List<String> send(String commands) throws IOException {
    try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
      socket.getOutputStream().write((commands + ";QUIT;").replace(";", "\r\n").getBytes(US_ASCII));
      List<String> lines =
          new String(socket.getInputStream().readAllBytes(), US_ASCII).lines().toList();
      return lines.subList(0, lines.size() - 1);
    }
  }
}
