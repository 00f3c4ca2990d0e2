package io.ratiskv.ratis.server.log;

import io.ratiskv.ratis.RatisInternals;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Stops the thread that evicts a log's cache without waiting for it. Ratis joins that thread while
 * it holds the lock that the thread may be waiting for ({@code SegmentedRaftLog.close}). The thread
 * uses no files. Thread-safe.
 */
final class CacheEviction extends AwaitToRun {
  private static final String FIELD = "cacheEviction";

  private final AwaitToRun original;

  private CacheEviction(AwaitToRun original) {
    super(original, () -> {});
    this.original = original;
  }

  /** Installs the workaround and {@link UnusedSegments} in a log. Idempotent. */
  static void attach(RaftLog log) {
    AwaitToRun eviction = (AwaitToRun) RatisInternals.get(log, FIELD);
    if (!(eviction instanceof CacheEviction)) {
      RatisInternals.set(log, FIELD, new CacheEviction(eviction));
      UnusedSegments.attach(log);
    }
  }

  @Override
  public void signal() {
    original.signal();
  }

  @Override
  public void close() {
    Object daemon = ((AtomicReference<?>) RatisInternals.get(original, "daemon")).get();
    if (daemon instanceof Thread thread) {
      thread.interrupt();
    }
  }
}
