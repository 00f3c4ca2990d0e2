package io.ratiskv.ratis.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.junit.jupiter.api.Test;

class RaftSettingsTest {
  @Test
  void noSettingCanLoseAcknowledgedWrites() {
    RaftProperties settings = new RaftProperties();
    RaftSettings.apply(settings, 1 << 20);
    assertThat(RaftServerConfigKeys.Log.unsafeFlushEnabled(settings)).isFalse();
    assertThat(RaftServerConfigKeys.Log.asyncFlushEnabled(settings)).isFalse();
    assertThat(RaftServerConfigKeys.Log.useMemory(settings)).isFalse();
    assertThat(RaftServerConfigKeys.Log.appendEntriesComposeEnabled(settings)).isFalse();
    assertThat(RaftServerConfigKeys.Log.corruptionPolicy(settings))
        .as("or everything behind a flipped bit is dropped")
        .isEqualTo(CorruptionPolicy.EXCEPTION);
    assertThat(RaftServerConfigKeys.Log.Appender.installSnapshotEnabled(settings)).isTrue();
    assertThat(RaftServerConfigKeys.LeaderElection.preVote(settings)).isTrue();
  }

  @Test
  void aSnapshotTransferDoesNotTimeOutAtHalfAMegabitPerSecond() {
    RaftProperties settings = new RaftProperties();
    RaftSettings.apply(settings, 1 << 20);
    long chunkBits = 8 * RaftServerConfigKeys.Log.Appender.snapshotChunkSizeMax(settings).getSize();
    long chunkMillis = chunkBits * 1000 / 500_000;
    int limit = GrpcConfigKeys.Server.installSnapshotRequestElementLimit(settings);

    assertThat(RaftSettings.SNAPSHOT_WINDOW).isLessThan(limit);
    assertThat(
            GrpcConfigKeys.Server.installSnapshotRequestTimeout(settings)
                .multiply(limit)
                .toLong(TimeUnit.MILLISECONDS))
        .as("the timeout of a chunk behind a full window, with a margin")
        .isGreaterThan(chunkMillis * limit * 3 / 2)
        .as("the timeout behind the window of a link that was fast until now")
        .isGreaterThan(chunkMillis * RaftSettings.SNAPSHOT_WINDOW_CHUNKS * 3 / 2);
    assertThat(chunkMillis)
        .as("chunks replace the heartbeats")
        .isLessThan(RaftServerConfigKeys.Rpc.timeoutMin(settings).toLong(TimeUnit.MILLISECONDS));
  }

  @Test
  void aServerToleratesAPauseOfAnyLength() {
    RaftProperties settings = new RaftProperties();
    RaftSettings.apply(settings, 1 << 20);
    assertThat(RaftServerConfigKeys.closeThreshold(settings).toLong(TimeUnit.DAYS))
        .isGreaterThan(10_000);
  }

  @Test
  void theBackoffAfterErrorsEndsWithinHalfAnElectionTimeout() {
    RaftProperties settings = new RaftProperties();
    RaftSettings.electionTimeout(settings, Duration.ofMillis(200));
    RetryPolicy backoff =
        RetryPolicy.parse(RaftServerConfigKeys.Log.Appender.retryPolicy(settings), "backoff");

    assertThat(backoff.handleAttemptFailure(() -> 100).getSleepTime().toLong(TimeUnit.MILLISECONDS))
        .isBetween(20L, 100L);
  }
}
