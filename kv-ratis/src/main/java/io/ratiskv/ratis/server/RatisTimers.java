package io.ratiskv.ratis.server;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import java.util.List;
import java.util.Timer;
import java.util.TimerTask;
import java.util.stream.IntStream;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.util.MemoizedSupplier;
import org.apache.ratis.util.TimeoutExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls when Ratis's timer threads end. All servers in a JVM share them, and Ratis never stops
 * them, so they would keep a stopped application and all its classes in memory. Ratis has no API
 * for this, so this class uses two of its private fields.
 */
public final class RatisTimers {
  private static final Logger LOG = LoggerFactory.getLogger(RatisTimers.class);

  /** Guarded by the class lock. */
  private static boolean areReplaced;

  private RatisTimers() {}

  /**
   * Gives Ratis timers that outlive an {@link Error} of a task. Its own would drop their other
   * tasks and reject all later ones, even those of a restarted server. Idempotent. Servers may be
   * running, because a replaced timer still runs the tasks that it has.
   */
  public static synchronized void surviveErrors() {
    if (areReplaced) {
      return;
    }
    List<MemoizedSupplier<Timer>> timers =
        IntStream.range(0, TimeoutExecutor.MAXIMUM_POOL_SIZE)
            .mapToObj(i ->
                MemoizedSupplier.<Timer>valueOf(() -> new SurvivingTimer("timer%s".formatted(i))))
            .toList();
    RatisInternals.set(TimeoutExecutor.getInstance(), "timers", timers);
    areReplaced = true;
  }

  /** Passes a task's failure to the thread's handler of uncaught exceptions, and continues. */
  private static final class SurvivingTimer extends Timer {
    SurvivingTimer(String name) {
      super(name, true);
    }

    /** Ratis schedules only with this method, and cancels no task. */
    @Override
    public void schedule(TimerTask task, long delayMillis) {
      super.schedule(
          new TimerTask() {
            @Override
            public void run() {
              try {
                task.run();
              } catch (Throwable failure) {
                try {
                  Thread timer = Thread.currentThread();
                  timer.getUncaughtExceptionHandler().uncaughtException(timer, failure);
                } catch (Throwable ignored) {
                  // The heap may still be full. The JVM ignores a handler's failure too.
                }
              }
            }
          },
          delayMillis);
    }
  }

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
