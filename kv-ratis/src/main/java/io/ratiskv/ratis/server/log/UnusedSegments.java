package io.ratiskv.ratis.server.log;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Evicts every segment from a log's cache that is applied and that no follower is reading. A leader
 * also evicts those of earlier terms that it will not apply next: after a restart, it applies
 * nothing until a quorum has its whole log.
 *
 * <p>Ratis evicts nothing that it replays after a restart, until it has closed a segment. While a
 * follower lags, it evicts one segment at a time, and never makes up for a missed one.
 */
final class UnusedSegments {
  private UnusedSegments() {}

  /** Replaces the log's {@code CacheInvalidationPolicy}, which has a single method. */
  static void attach(RaftLog log) {
    RatisInternals.intercept(
        RatisInternals.get(log, "cache"), "evictionPolicy", call -> choose(call, log));
  }

  private static List<?> choose(RatisInternals.Call evict, RaftLog log) {
    long[] nextIndices = evict.arguments().get(0) instanceof long[] all ? all : new long[0];
    long applied = (Long) requireNonNull(evict.arguments().get(2));
    List<?> closed =
        (List<?>) RatisInternals.get(requireNonNull(evict.arguments().get(3)), "segments");
    return closed.stream().filter(each -> isUnused(each, log, applied, nextIndices)).toList();
  }

  private static boolean isUnused(Object segment, RaftLog log, long applied, long[] nextIndices) {
    if (((Map<?, ?>) RatisInternals.get(segment, "entryCache")).isEmpty()) {
      return false;
    }
    long first = (Long) RatisInternals.get(segment, "startIndex");
    long last = (Long) RatisInternals.get(segment, "endIndex");
    // A segment's file has its final name once a later entry is on disk.
    if (last >= log.getFlushIndex()
        || Arrays.stream(nextIndices).anyMatch(next -> first <= next && next <= last)) {
      return false;
    }
    return last <= applied
        || (nextIndices.length > 0
            && first > applied + 1
            && log.getTermIndex(last).getTerm() < log.getLastEntryTermIndex().getTerm());
  }
}
