package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RatisLogThrottleTest {
  private final LoggerContext context = new LoggerContext();
  private long now = 1;
  private final RatisLogThrottle throttle = new RatisLogThrottle(() -> now);

  RatisLogThrottleTest() {
    context.getLogger("org.apache.ratis").setLevel(Level.WARN);
  }

  @Test
  void eachRatisLoggerIsLimitedToAFixedNumberOfLinesPerMinute() {
    assertThat(allowed("org.apache.ratis.X", Level.WARN, 100)).isEqualTo(RatisLogThrottle.LINES);
    assertThat(allowed("org.apache.ratis.Y", Level.WARN, 5)).isEqualTo(5);
    now += TimeUnit.MINUTES.toNanos(1);
    assertThat(allowed("org.apache.ratis.X", Level.WARN, 1)).isEqualTo(1);
  }

  @Test
  void loggersOutsideRatisAreNotLimited() {
    assertThat(allowed("io.ratiskv.server.KvServer", Level.WARN, 100)).isEqualTo(100);
  }

  @Test
  void linesBelowTheLogLevelDoNotCountTowardsTheLimit() {
    allowed("org.apache.ratis.X", Level.INFO, 100);
    assertThat(allowed("org.apache.ratis.X", Level.WARN, 1)).isEqualTo(1);
  }

  @Test
  void checkingWhetherALevelIsEnabledDoesNotCountAsALine() {
    var logger = context.getLogger("org.apache.ratis.X");
    for (int i = 0; i < 100; i++) {
      throttle.decide(null, logger, Level.ERROR, null, null, null);
    }
    assertThat(allowed("org.apache.ratis.X", Level.WARN, 1)).isEqualTo(1);
  }

  @Test
  void aRatisLoggerWithALevelBelowWarnIsNotLimited() {
    context.getLogger("org.apache.ratis").setLevel(Level.INFO);
    assertThat(allowed("org.apache.ratis.X", Level.WARN, 100)).isEqualTo(100);
  }

  private long allowed(String logger, Level level, int times) {
    long allowed = 0;
    for (int i = 0; i < times; i++) {
      if (throttle.decide(null, context.getLogger(logger), level, "words", null, null)
          != FilterReply.DENY) {
        allowed++;
      }
    }
    return allowed;
  }
}
