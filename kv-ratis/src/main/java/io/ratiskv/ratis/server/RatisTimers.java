package io.ratiskv.ratis.server;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Timer;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.util.MemoizedSupplier;
import org.apache.ratis.util.TimeoutExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops Ratis's timer threads. All servers in a JVM share them, and Ratis 3.3.0 never stops them,
 * so they would keep a stopped application and all its classes in memory. Ratis has no API for
 * this, so this class uses two of its private fields. If those fields are missing, the threads keep
 * running.
 */
public final class RatisTimers {
  private static final Logger LOG = LoggerFactory.getLogger(RatisTimers.class);

  private RatisTimers() {}

  /** Stops the timers, unless a server is still running. The next server gets new timers. */
  public static void end() {
    // Every running server has metric registries.
    if (!MetricRegistries.global().getMetricRegistries().isEmpty()) {
      return;
    }
    TimeoutExecutor executor = TimeoutExecutor.getInstance();
    try {
      Field timers = field(executor.getClass(), "timers");
      Field value = field(MemoizedSupplier.class.getSuperclass(), "value");
      for (Object each : (List<?>) timers.get(executor)) {
        // Ratis creates a timer under this lock.
        synchronized (each) {
          if (value.get(each) instanceof Timer timer) {
            value.set(each, null);
            timer.cancel();
          }
        }
      }
    } catch (ReflectiveOperationException e) {
      LOG.warn("could not stop the Ratis timer threads", e);
    }
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
