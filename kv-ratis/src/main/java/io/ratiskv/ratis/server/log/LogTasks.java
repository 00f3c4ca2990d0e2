package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Runs code between the tasks of Ratis's {@code SegmentedRaftLogWorker}, on its thread. Ratis has
 * no hook there, except for the timer of a task, which this class wraps. Thread-safe.
 */
final class LogTasks {
  /** The tasks that create, rename or delete files. */
  enum Kind {
    START("StartLogSegment"),
    FINALIZE("FinalizeLogSegment"),
    TRUNCATE("TruncateLog"),
    PURGE("PurgeLog");

    private final String className;

    Kind(String className) {
      this.className = className;
    }
  }

  private final Object worker;

  LogTasks(RaftLog log) {
    worker = RatisInternals.get(log, "fileLogWorker");
  }

  /**
   * Runs code around each task of one kind, outside any code that was added earlier.
   *
   * @param before prevents the task by throwing an exception
   * @param after runs before the task's future completes, even if the task has failed
   */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the field.
  void around(Kind kind, Runnable before, Runnable after) {
    var metrics = (SegmentedRaftLogMetrics) RatisInternals.get(worker, "raftLogMetrics");
    String name = "%sExecutionTime".formatted(kind.className.toLowerCase(Locale.ROOT));
    ((Map<Class<?>, Timekeeper>) RatisInternals.get(metrics, "taskClassTimers"))
        .compute(
            RatisInternals.nestedClass(worker, kind.className),
            (type, inner) ->
                wrap(inner == null ? metrics.getRegistry().timer(name) : inner, before, after));
  }

  private static Timekeeper wrap(Timekeeper timer, Runnable before, Runnable after) {
    return () -> {
      before.run();
      Timekeeper.Context timing = timer.time();
      return () -> {
        long nanos = timing.stop();
        after.run();
        return nanos;
      };
    };
  }

  boolean isRunning() {
    return (Boolean) RatisInternals.get(worker, "running");
  }

  /**
   * Stops the worker after its current task, so that the files are as after a crash, and reports
   * the failure. Does nothing if the log is closing, because that interrupts a task.
   */
  void fail(IOException cause, StateMachine.EventApi events) {
    if (isRunning()) {
      RatisInternals.set(worker, "running", false);
      events.notifyLogFailed(cause, null);
    }
  }
}
