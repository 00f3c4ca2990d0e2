package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.protocol.v1.ServerStatus;
import org.junit.jupiter.api.Test;

class BackupProgressTest {
  private final PrometheusRegistry metrics = new PrometheusRegistry();
  private final BackupProgress progress = new BackupProgress(metrics);

  private double gauge(String infix) {
    String name = "ratiskv_continuous_backup_" + infix + "timestamp_seconds";
    return ((GaugeSnapshot) metrics.scrape(name::equals).get(0)).getDataPoints().get(0).getValue();
  }

  @Test
  void theTimestampAdvancesOnlyToTimesWhoseWritesAreAllCopied() {
    progress.copied(10, 10, 1000);
    progress.copied(10, 20, 2000);
    progress.copied(19, 30, 3000);
    assertThat(gauge("")).isEqualTo(1);

    progress.copied(20, 40, 4000);
    assertThat(gauge("")).isEqualTo(2);
    ServerStatus.Builder status = ServerStatus.newBuilder();
    progress.addTo(status, 4500);
    assertThat(status.getBackupLagMillis()).isEqualTo(2500);
    assertThat(status.getBackupGapAgeMillis()).isZero();
  }

  @Test
  void aGapWithdrawsTheTimestampAndIsRememberedAfterTheBackupRestarts() {
    progress.copied(10, 10, 1000);
    progress.requested(ReadLogRequest.newBuilder().setGapAgeMillis(1000).build(), 5000);
    assertThat(gauge("")).isZero();

    progress.requested(ReadLogRequest.newBuilder().setRestorable(true).build(), 9000);
    assertThat(gauge("gap_")).isEqualTo(4);
    assertThat(gauge("request_")).isEqualTo(9);
  }
}
