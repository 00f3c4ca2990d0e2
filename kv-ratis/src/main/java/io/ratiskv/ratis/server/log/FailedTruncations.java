package io.ratiskv.ratis.server.log;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Stops the log when the file system fails during a truncation.
 *
 * <p>Ratis ignores that error and reports success. It then creates the next segment beside the old
 * ones, and the server cannot start again. If the log stops instead, its files are as after a
 * crash.
 */
public final class FailedTruncations {
  private FailedTruncations() {}

  /**
   * Watches the truncations of a log.
   *
   * @param executed returns how many of them have succeeded
   * @param events is told that the log has failed
   */
  static void watch(RaftLog log, LongSupplier executed, StateMachine.EventApi events) {
    LogTasks tasks = new LogTasks(log);
    AtomicLong before = new AtomicLong();
    tasks.around(
        LogTasks.Kind.TRUNCATE,
        () -> before.set(executed.getAsLong()),
        () -> {
          if (executed.getAsLong() == before.get()) {
            tasks.fail(
                new IOException("a segment could not be shortened, renamed or deleted"), events);
          }
        });
  }

  /**
   * Checks that a truncation whose future has completed has really happened. Thread-safe.
   *
   * @throws IOException if the log has stopped
   */
  public static void checkRunning(RaftLog log) throws IOException {
    if (!new LogTasks(log).isRunning()) {
      throw new IOException("the Raft log has stopped");
    }
  }
}
