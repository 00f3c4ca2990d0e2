package io.ratiskv.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Limits each of Ratis's classes to {@value #LINES} log lines a minute. It counts the lines that it
 * suppresses, and logs their number in the next minute. It doesn't limit classes whose level is
 * below WARN: somebody wants to see everything. Logback creates it, and calls it before it formats
 * a message.
 */
public final class RatisLogThrottle extends TurboFilter {
  static final int LINES = 20;

  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;

  /** How many lines each class has logged since then. */
  private final Map<String, Integer> lines = new HashMap<>();

  private long begun;

  public RatisLogThrottle() {
    this(System::nanoTime);
  }

  RatisLogThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.begun = nanoTime.getAsLong();
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] params,
      @Nullable Throwable t) {
    boolean isQuestion = format == null; // Whether the level is on.
    return isQuestion
            || !logger.getName().startsWith("org.apache.ratis.")
            || !level.isGreaterOrEqual(logger.getEffectiveLevel())
            || !logger.getEffectiveLevel().isGreaterOrEqual(Level.WARN)
            || isHeard(logger.getName())
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  private boolean isHeard(String name) {
    Map<String, Integer> lastMinute = Map.of();
    boolean isHeard;
    synchronized (this) {
      if (nanoTime.getAsLong() - begun >= MINUTE_NANOS) {
        begun = nanoTime.getAsLong();
        lastMinute = Map.copyOf(lines);
        lines.clear();
      }
      isHeard = lines.merge(name, 1, Integer::sum) <= LINES;
    }
    lastMinute.forEach(
        (noisy, count) -> {
          if (count > LINES) {
            LoggerFactory.getLogger(RatisLogThrottle.class)
                .warn("{}: {} more lines were suppressed", noisy, count - LINES);
          }
        });
    return isHeard;
  }
}
