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
 * Ends the threads of Ratis's timers. All servers of a JVM share them, and Ratis 3.3.0 never ends
 * them: they would keep an application that was stopped, with all its classes, in memory. Ratis has
 * no method for that, so this changes two of its private fields. If they are gone, the threads
 * stay.
 */
public final class RatisTimers {
  private static final Logger LOG = LoggerFactory.getLogger(RatisTimers.class);

  private RatisTimers() {}

  /** Does nothing while a server runs. The next one gets new timers. */
  public static void end() {
    // Each running server has some.
    if (!MetricRegistries.global().getMetricRegistries().isEmpty()) {
      return;
    }
    TimeoutExecutor executor = TimeoutExecutor.getInstance();
    try {
      Field timers = field(executor.getClass(), "timers");
      Field value = field(MemoizedSupplier.class.getSuperclass(), "value");
      for (Object each : (List<?>) timers.get(executor)) {
        // Ratis makes a timer under this lock.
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
