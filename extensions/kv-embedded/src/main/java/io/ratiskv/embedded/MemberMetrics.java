package io.ratiskv.embedded;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ratiskv.server.monitor.StatusReport;

/** The metrics of a member's current server, without those of the JVM. */
record MemberMetrics(Supervisor supervisor) implements MultiCollector {
  /** Reported while the member is stopped. Scrapes still succeed, so alerts need this gauge. */
  private static final MetricSnapshots STOPPED =
      MetricSnapshots.of(
          GaugeSnapshot.builder()
              .name("ratiskv_ready")
              .help("1 if the member is ready, otherwise 0")
              .dataPoint(GaugeDataPointSnapshot.builder().value(0).build())
              .build());

  @Override
  public MetricSnapshots collect() {
    return supervisor.report().map(MemberMetrics::scrape).orElse(STOPPED);
  }

  private static MetricSnapshots scrape(StatusReport server) {
    return new MetricSnapshots(
        server.metrics().scrape().stream()
            .filter(metric -> metric.getMetadata().getName().startsWith("ratis"))
            .toList());
  }
}
