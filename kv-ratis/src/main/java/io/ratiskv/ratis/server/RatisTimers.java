package io.ratiskv.ratis.server;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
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
      Object timers = RatisInternals.read(executor.getClass(), "timers", executor);
      Class<?> supplier = MemoizedSupplier.class.getSuperclass();
      for (Object each : (List<?>) requireNonNull(timers)) {
        // Ratis creates a timer under this lock.
        synchronized (each) {
          if (RatisInternals.read(supplier, "value", each) instanceof Timer timer) {
            RatisInternals.write(supplier, "value", each, null);
            timer.cancel();
          }
        }
      }
    } catch (ReflectiveOperationException e) {
      LOG.warn("could not stop the Ratis timer threads", e);
    }
  }
}
