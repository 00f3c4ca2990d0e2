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
 * Limits each Ratis logger to {@value #LINES} lines per minute, and logs the number of suppressed
 * lines in the next minute. Loggers with a level below WARN are not limited, because the user asked
 * for detail. Logback instantiates this filter and calls it before formatting a message.
 */
public final class RatisLogThrottle extends TurboFilter {
  static final int LINES = 20;

  private static final long MINUTE_NANOS = 60_000_000_000L;

  private final LongSupplier nanoTime;

  /** The number of lines per logger in the current one-minute window. */
  private final Map<String, Integer> lines = new HashMap<>();

  private long windowStart;

  public RatisLogThrottle() {
    this(System::nanoTime);
  }

  RatisLogThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.windowStart = nanoTime.getAsLong();
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] params,
      @Nullable Throwable t) {
    boolean isLevelCheck = format == null; // A call such as isWarnEnabled().
    return isLevelCheck
            || !logger.getName().startsWith("org.apache.ratis.")
            || !level.isGreaterOrEqual(logger.getEffectiveLevel())
            || !logger.getEffectiveLevel().isGreaterOrEqual(Level.WARN)
            || isAllowed(logger.getName())
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  private boolean isAllowed(String name) {
    Map<String, Integer> lastMinute = Map.of();
    boolean isAllowed;
    synchronized (this) {
      if (nanoTime.getAsLong() - windowStart >= MINUTE_NANOS) {
        windowStart = nanoTime.getAsLong();
        lastMinute = Map.copyOf(lines);
        lines.clear();
      }
      isAllowed = lines.merge(name, 1, Integer::sum) <= LINES;
    }
    lastMinute.forEach((noisy, count) -> {
      if (count > LINES) {
        LoggerFactory.getLogger(RatisLogThrottle.class)
            .warn("{}: {} more lines were suppressed", noisy, count - LINES);
      }
    });
    return isAllowed;
  }
}
