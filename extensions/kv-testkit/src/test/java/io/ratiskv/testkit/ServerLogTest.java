package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import org.junit.jupiter.api.Test;

class ServerLogTest {
  private final LoggerContext context = new LoggerContext();

  @Test
  void onlyTheServerLoggersAreSilenced() {
    ServerLog.Logback.silence(context);
    assertThat(level("org.apache.ratis.server.RaftServer")).isEqualTo(Level.OFF);
    assertThat(level("com.example.Shop")).isEqualTo(Level.DEBUG);
  }

  @Test
  void aLogLevelSetByTheUserIsKept() {
    context.getLogger("org.apache.ratis").setLevel(Level.INFO);
    ServerLog.Logback.silence(context);
    assertThat(level("org.apache.ratis.server.RaftServer")).isEqualTo(Level.INFO);
  }

  private Level level(String logger) {
    return context.getLogger(logger).getEffectiveLevel();
  }
}
