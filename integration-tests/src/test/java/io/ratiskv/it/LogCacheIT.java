package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Which segments of the log stay on the heap. */
@Slow
class LogCacheIT {
  private static final int SEGMENT_BYTES = 8 << 10;

  @RegisterExtension
  final KvCluster cluster =
      KvCluster.of(
          3, new SnapshotPolicy(SnapshotPolicy.NEVER, SnapshotPolicy.NEVER), SEGMENT_BYTES);

  @Test
  void aRestartedFollowerDoesNotKeepTheSegmentsThatItHasReplayed() throws Exception {
    fillSegments();
    long lastIndex = cluster.info(cluster.leader()).getLastAppliedIndex();
    String follower = cluster.followers().get(0);

    cluster.restart(follower);
    cluster.awaitEqualDigests();

    Eventually.eventually(
        "the replayed segments are evicted", () -> assertEvicted(follower, lastIndex));
  }

  @Test
  void aRestartedLeaderThatCannotCommitYetDoesNotKeepTheSegmentsThatItHasSent() throws Exception {
    fillSegments();
    long lastIndex = cluster.info(cluster.leader()).getLastAppliedIndex();
    // A follower cannot close while its log is stalled.
    cluster.killAll();
    cluster.ids().forEach(id -> cluster.links().slowLog(id, Duration.ofMinutes(2)));

    cluster.restartAll();

    for (String id : cluster.ids()) {
      RaftLog log = cluster.division(id).getRaftLog();
      for (long index = log.getStartIndex(); index <= lastIndex; index++) {
        assertThat(log.get(index)).isNotNull();
      }
    }
    Eventually.eventually(
        "the leader has evicted its segments",
        () ->
            assertThat(cluster.ids())
                .filteredOn(id -> cluster.info(id).isLeader())
                .anySatisfy(id -> assertEvicted(id, lastIndex)));
    cluster.heal();
  }

  private void fillSegments() {
    try (KvClient kv = cluster.client()) {
      for (int i = 0; i < 20; i++) {
        kv.put("key", new byte[SEGMENT_BYTES / 2]);
      }
    }
    cluster.awaitEqualDigests();
  }

  /** Ignores later segments: an extra election adds one, which a follower may still need. */
  private void assertEvicted(String id, long lastIndex) {
    RaftLog log = cluster.division(id).getRaftLog();
    Object closed = RatisInternals.get(RatisInternals.get(log, "cache"), "closedSegments");
    // Ratis loses a signal that arrives during an eviction.
    ((AwaitToRun) RatisInternals.get(log, "cacheEviction")).signal();
    assertThat((List<?>) RatisInternals.get(closed, "segments"))
        .filteredOn(segment -> (Long) RatisInternals.get(segment, "endIndex") < lastIndex)
        .hasSizeGreaterThan(10)
        .filteredOn(segment -> !((Map<?, ?>) RatisInternals.get(segment, "entryCache")).isEmpty())
        .hasSizeLessThan(2);
  }
}
