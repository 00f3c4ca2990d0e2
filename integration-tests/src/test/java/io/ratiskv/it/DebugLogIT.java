package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Runs a client and servers at DEBUG, as Logback does in an application without a configuration.
 */
@Slow
class DebugLogIT {
  private static final String SECRET = "hunter22";

  private final Queue<String> lines = new ConcurrentLinkedQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getLoggerName() + ": " + event.getFormattedMessage());
        }
      };

  @Test
  void neitherAClientNorAServerLogsAValue(@TempDir Path directory) throws IOException {
    List<Logger> loggers =
        Stream.of("org.apache.ratis", "io.ratiskv")
            .map(name -> (Logger) LoggerFactory.getLogger(name))
            .toList();
    List<Level> levels = loggers.stream().map(Logger::getLevel).toList();
    appender.start();
    for (Logger logger : loggers) {
      logger.setAdditive(false);
      logger.addAppender(appender);
      logger.setLevel(Level.DEBUG);
    }
    try {
      storeAndRead(directory);
    } finally {
      for (Logger logger : loggers) {
        logger.setLevel(levels.get(loggers.indexOf(logger)));
        logger.detachAppender(appender);
        logger.setAdditive(true);
      }
    }

    String hex = HexFormat.of().formatHex(SECRET.getBytes(UTF_8));
    assertThat(lines).isNotEmpty();
    assertThat(lines).filteredOn(line -> line.contains(SECRET) || line.contains(hex)).isEmpty();
  }

  private static void storeAndRead(Path directory) throws IOException {
    List<Member> members = Stream.of("n1", "n2").map(JvmServers::member).toList();
    JvmServers servers = new JvmServers();
    servers.startTogether(
        members.stream()
            .map(each ->
                ServerConfig.builder("c", each.id(), members, directory.resolve(each.id())).build())
            .toList());
    try (KvClient kv =
            KvClient.builder()
                .endpoints(members.get(0).client().toString())
                .timeout(Eventually.TIMEOUT)
                .build();
        Mirror mirror = kv.mirror(KeyRange.all())) {
      kv.put("pw", SECRET.repeat(20));
      assertThat(kv.get("pw").valueAsString()).startsWith(SECRET);
      Eventually.until("the mirror has the value", () -> mirror.get("pw").found());
    } finally {
      servers.killAll();
    }
  }
}
