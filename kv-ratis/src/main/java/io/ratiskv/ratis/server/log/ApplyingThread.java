package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.MemoizedSupplier;

/** Reflective access to Ratis's {@code StateMachineUpdater}. Thread-safe. */
public final class ApplyingThread {
  private static final Duration CHECK_PERIOD = Duration.ofMillis(100);

  private final MemoizedSupplier<?> updater;

  public ApplyingThread(RaftServer.Division server) {
    Object state = RatisInternals.get(server, "state");
    updater = (MemoizedSupplier<?>) RatisInternals.get(state, "stateMachineUpdater");
  }

  /** Returns whether it applies entries: it has not stopped, and has no snapshot to load. */
  public boolean isRunning() {
    return isInState("RUNNING");
  }

  /**
   * Closes the server, and stops this thread where it is if it fails meanwhile. Ratis's {@code
   * stopAndJoin} would otherwise wait forever for the committed entries, while the thread spins.
   */
  public void watchWhileClosing(Closeable server) throws IOException {
    TaskThread watch = new TaskThread("kv-close");
    try {
      watch.every(CHECK_PERIOD, this::stopIfFailed);
      server.close();
    } finally {
      watch.shutdown();
    }
  }

  @SuppressWarnings("unchecked") // The cast matches the declared type of the Ratis field.
  private void stopIfFailed() {
    if (isInState("EXCEPTION")) {
      ((AtomicReference<Long>) RatisInternals.get(updater.get(), "stopIndex"))
          .set(RaftLog.INVALID_LOG_INDEX);
    }
  }

  private boolean isInState(String state) {
    return updater.isInitialized()
        && RatisInternals.get(updater.get(), "state").toString().equals(state);
  }
}
