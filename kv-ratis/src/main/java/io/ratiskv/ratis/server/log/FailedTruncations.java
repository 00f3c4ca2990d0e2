package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Stops the log when the file system fails during a truncation.
 *
 * <p>Ratis 3.3.0 ignores that error and reports success. It then creates the next segment beside
 * the old ones, and the server cannot start again. If the log stops instead, its files are as after
 * a crash. Ratis has no hook between two tasks of its log worker, except for the timer of a task,
 * which this class wraps. Only the worker's thread uses an instance.
 */
public final class FailedTruncations implements Timekeeper {
  private final Object logWorker;
  private final Timekeeper timer;
  private final LongSupplier executed;
  private final StateMachine.EventApi events;

  private FailedTruncations(
      Object logWorker, Timekeeper timer, LongSupplier executed, StateMachine.EventApi events) {
    this.logWorker = logWorker;
    this.timer = timer;
    this.executed = executed;
    this.events = events;
  }

  /**
   * Watches the truncations of a {@code SegmentedRaftLogWorker}.
   *
   * @param executed returns how many of them have succeeded
   * @param events is told that the log has failed
   */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the field.
  static void watch(Object logWorker, LongSupplier executed, StateMachine.EventApi events) {
    var metrics = (SegmentedRaftLogMetrics) RatisInternals.get(logWorker, "raftLogMetrics");
    Timekeeper timer = metrics.getRegistry().timer("truncatelogExecutionTime");
    ((Map<Class<?>, Timekeeper>) RatisInternals.get(metrics, "taskClassTimers"))
        .put(
            RatisInternals.nestedClass(logWorker, "TruncateLog"),
            new FailedTruncations(logWorker, timer, executed, events));
  }

  /**
   * Checks that a truncation whose future has completed has really happened. Thread-safe.
   *
   * @throws IOException if the log has stopped
   */
  public static void checkRunning(RaftLog log) throws IOException {
    if (!isRunning(RatisInternals.get(log, "fileLogWorker"))) {
      throw new IOException("the Raft log has stopped");
    }
  }

  private static boolean isRunning(Object logWorker) {
    return (Boolean) RatisInternals.get(logWorker, "running");
  }

  @Override
  public Context time() {
    long before = executed.getAsLong();
    Context timing = timer.time();
    return () -> {
      // Closing the log interrupts a truncation, which is no failure.
      if (executed.getAsLong() == before && isRunning(logWorker)) {
        RatisInternals.set(logWorker, "running", false);
        events.notifyLogFailed(
            new IOException("a segment could not be shortened, renamed or deleted"), null);
      }
      return timing.stop();
    };
  }
}
