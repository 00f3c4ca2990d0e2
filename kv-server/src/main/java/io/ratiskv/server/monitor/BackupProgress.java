package io.ratiskv.server.monitor;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.service.metrics.Metrics;

/**
 * What a continuous backup has told this server since it started. All times are in milliseconds
 * since 1970, and 0 if they are unknown. One thread at a time may record; any thread may read.
 */
public final class BackupProgress {
  /** An index that the backup has yet to reach. */
  private long awaitedIndex = -1;

  /** When {@link #awaitedIndex} was the last applied index. */
  private long awaitedMillis;

  /** The backup can restore all that was applied at this time. */
  private volatile long copiedMillis;

  private volatile long requestMillis;
  private volatile long gapMillis;

  /** Registers the gauges. */
  public BackupProgress(PrometheusRegistry metrics) {
    Metrics.gauge(
        metrics,
        "ratiskv_continuous_backup_timestamp_seconds",
        "The time up to which a continuous backup can restore all writes, since the epoch; 0: unknown.",
        () -> copiedMillis / 1e3);
    Metrics.gauge(
        metrics,
        "ratiskv_continuous_backup_request_timestamp_seconds",
        "When a continuous backup last asked for the log, since the epoch; 0: never.",
        () -> requestMillis / 1e3);
    Metrics.gauge(
        metrics,
        "ratiskv_continuous_backup_gap_timestamp_seconds",
        "When a continuous backup last found a gap, since the epoch; 0: never.",
        () -> gapMillis / 1e3);
  }

  /** Records a request. One that is not restorable withdraws what the backup has claimed. */
  public void requested(ReadLogRequest request, long nowMillis) {
    requestMillis = nowMillis;
    if (request.getGapAgeMillis() > 0) {
      gapMillis = Math.max(gapMillis, nowMillis - request.getGapAgeMillis());
    }
    if (!request.getRestorable()) {
      copiedMillis = 0;
    }
  }

  /**
   * Records the last entry that the backup can restore. Under load the backup is always behind, so
   * it is compared with an earlier applied index.
   */
  public void copied(long copiedIndex, long appliedIndex, long nowMillis) {
    if (copiedIndex >= awaitedIndex) {
      copiedMillis = copiedIndex >= appliedIndex ? nowMillis : awaitedMillis;
      awaitedIndex = appliedIndex;
      awaitedMillis = nowMillis;
    }
  }

  void addTo(ServerStatus.Builder status, long nowMillis) {
    status
        .setBackupRequestAgeMillis(age(requestMillis, nowMillis))
        .setBackupLagMillis(age(copiedMillis, nowMillis))
        .setBackupGapAgeMillis(age(gapMillis, nowMillis));
  }

  private static long age(long millis, long nowMillis) {
    return millis == 0 ? 0 : Math.max(1, nowMillis - millis);
  }
}
