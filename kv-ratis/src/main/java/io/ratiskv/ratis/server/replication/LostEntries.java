package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.server.settings.Timeouts;
import java.time.Duration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that this follower lacks entries which it once reported as committed, for example because
 * its directory is an older copy. Ratis never resends acknowledged entries ({@code
 * LogAppenderBase.getNextIndexForInconsistency}), so the follower stays behind until another leader
 * is elected.
 *
 * <p>The leader cannot tell, because late rejections of healthy followers look the same. The
 * follower can: each request has the commit index that it last reported. It reports the loss only
 * if requests keep coming while its log stands still, because a new leader repairs the log by
 * itself.
 *
 * <p>Thread-safe.
 */
public final class LostEntries {
  private static final Logger LOG = LoggerFactory.getLogger(LostEntries.class);
  private static final long NONE = Long.MIN_VALUE;

  /** The last index of a log that is too short; {@link #NONE} if it is long enough. */
  private volatile long shortEnd = NONE;

  /** Since when the log has had that end. Guarded by this. */
  private long sinceNanos;

  private volatile boolean isReported;

  /** Compares the log with the commit index that a leader's request has for this follower. */
  public void check(long acknowledged, RaftServer.Division follower) {
    RaftLog log = follower.getRaftLog();
    long committed = log.getLastCommittedIndex();
    // The usual case takes no lock.
    if (acknowledged <= committed && shortEnd == NONE) {
      return;
    }
    // After an install, the log ends before the commit index.
    long end = Math.max(committed, log.getNextIndex() - 1);
    if (update(acknowledged, end, Timeouts.of(follower).stall(), System.nanoTime())) {
      LOG.error(
          "{} has lost entries that it had acknowledged: it had entry {}, but its log ends with"
              + " entry {}, and this leader does not resend them. Its data directory is an older"
              + " copy or lacks files, or its disk has lost writes. Stop it and run 'kv rejoin'",
          follower.getId(),
          acknowledged,
          end);
    }
  }

  /** Returns whether the loss is to be reported now, for the first time. */
  synchronized boolean update(long acknowledged, long end, Duration patience, long nowNanos) {
    boolean wasReported = isReported;
    long found = acknowledged > end ? end : NONE;
    if (found != shortEnd) {
      shortEnd = found;
      sinceNanos = nowNanos;
    }
    isReported = found != NONE && nowNanos - sinceNanos >= patience.toNanos();
    return isReported && !wasReported;
  }

  /** Returns whether entries were lost and not being resent, as of the leader's last request. */
  public boolean isReported() {
    return isReported;
  }
}
