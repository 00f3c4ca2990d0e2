package io.ratiskv.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class FailedSelectTest extends RedisPort {
  @ParameterizedTest
  @CsvSource({
    "SELECT 1;SET k u;SET k v, 1",
    "MULTI;SELECT 1;SET k v;EXEC, 1",
    "SELECT 1;GET k;SELECT 0;SET k v, 0"
  })
  void writesForAnotherDatabaseAreAppliedWithOneWarning(String commands, int warnings)
      throws IOException {
    Logger logger = (Logger) LoggerFactory.getLogger(RedisServer.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    InetAddress host = InetAddress.getLoopbackAddress();
    try (RedisServer port = RedisServer.start(client(), new InetSocketAddress(host, 0));
        Socket socket = new Socket(host, port.address().getPort())) {
      socket.getOutputStream().write((commands + ";QUIT;").replace(";", "\r\n").getBytes(US_ASCII));
      assertThat(socket.getInputStream().readAllBytes()).asString().contains("-ERR");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(kv.get("k").valueAsString()).isEqualTo("v");
    assertThat(log.list)
        .filteredOn(line -> line.getMessage().contains("failed SELECT"))
        .hasSize(warnings);
  }
}
