package io.ratiskv.service.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import org.junit.jupiter.api.Test;

class MetricsTest {
  @Test
  void eachServersRegistryIncludesTheJvmMetricsOnce() {
    for (int server = 0; server < 2; server++) {
      assertThat(Metrics.text(Metrics.registry()))
          .containsOnlyOnce("jvm_memory_max_bytes{area=\"heap\"} ")
          .containsOnlyOnce("\nprocess_cpu_seconds_total ");
    }
  }

  @Test
  void histogramsHaveBucketsFromMicrosecondsToTenSeconds() {
    PrometheusRegistry registry = new PrometheusRegistry();
    Histogram times = Metrics.seconds(registry, "x_seconds", "X.");
    times.observe(50e-6);
    times.observe(7e-3);
    times.observe(11);

    assertThat(Metrics.text(registry))
        .startsWith("# HELP x_seconds X.\n# TYPE x_seconds histogram\n")
        .contains(
            "x_seconds_bucket{le=\"5.0E-5\"} 1\n",
            "x_seconds_bucket{le=\"0.005\"} 1\n",
            "x_seconds_bucket{le=\"0.01\"} 2\n",
            "x_seconds_bucket{le=\"10.0\"} 2\n",
            "x_seconds_bucket{le=\"+Inf\"} 3\n",
            "x_seconds_count 3\n");
  }
}
