package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.MemoizedSupplier;

/** Reflective access to Ratis's {@code StateMachineUpdater}. Thread-safe. */
public final class ApplyingThread {
  private final MemoizedSupplier<?> updater;

  public ApplyingThread(RaftServer.Division server) {
    Object state = RatisInternals.get(server, "state");
    updater = (MemoizedSupplier<?>) RatisInternals.get(state, "stateMachineUpdater");
  }

  /** Returns whether it applies entries: it has not stopped, and has no snapshot to load. */
  public boolean isRunning() {
    return updater.isInitialized()
        && RatisInternals.get(updater.get(), "state").toString().equals("RUNNING");
  }

  /**
   * Makes the thread stop where it is, if it is the caller. After a failure, a {@code close} that
   * has begun would otherwise wait forever for the committed entries ({@code stopAndJoin}).
   */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the Ratis field.
  public void stopIfCurrent() {
    if (updater.isInitialized()
        && Thread.currentThread().equals(RatisInternals.get(updater.get(), "updater"))) {
      ((AtomicReference<Long>) RatisInternals.get(updater.get(), "stopIndex"))
          .set(RaftLog.INVALID_LOG_INDEX);
    }
  }
}
