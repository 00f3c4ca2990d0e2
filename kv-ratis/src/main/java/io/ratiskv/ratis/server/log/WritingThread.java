package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.apache.ratis.server.RaftServer;

/**
 * Notices the end of Ratis's {@code SegmentedRaftLogWorker}. An {@link Error} ends its loop without
 * a report, and every later write would wait forever. Thread-safe.
 */
public final class WritingThread {
  private final Object worker;
  private volatile boolean hasEnded;

  /** Watches the worker of a division that has started. */
  public WritingThread(RaftServer.Division server) {
    worker = RatisInternals.get(server.getRaftLog(), "fileLogWorker");
    try {
      // The executor has one thread, so this task runs only after the worker's loop.
      ((ExecutorService) RatisInternals.get(worker, "workerThreadExecutor"))
          .execute(() -> hasEnded = true);
    } catch (RejectedExecutionException e) {
      // Ratis has already closed the log.
    }
  }

  /** Returns whether the worker has ended although the log is open. */
  public boolean hasDied() {
    return hasEnded && (boolean) RatisInternals.get(worker, "running");
  }
}
