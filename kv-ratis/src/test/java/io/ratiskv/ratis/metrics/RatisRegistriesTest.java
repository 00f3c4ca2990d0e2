package io.ratiskv.ratis.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.junit.jupiter.api.Test;

class RatisRegistriesTest {
  private static final String MEMBER = "n1@group-123";
  private static final Labels N2 = Labels.of("peer", "n2");

  @Test
  void ratisUsesOurRegistries() {
    assertThat(MetricRegistries.global()).isInstanceOf(RatisRegistries.class);
  }

  @Test
  void aServerGetsItsRegistryWhileAnotherWithTheSameIdStops() {
    RatisRegistries registries = new RatisRegistries();
    MetricRegistryInfo info = new MetricRegistryInfo(MEMBER, "ratis", "part", "");
    IntStream.range(0, 500_000)
        .parallel()
        .forEach(i -> {
          assertThat(registries.create(info)).isNotNull();
          // The race needs a removal that has no matching creation.
          registries.remove(info);
          registries.remove(info);
        });
  }

  @Test
  void aServersMetricsAreShownWithPeersAsLabels() {
    RatisMetricRegistry registry = registry(MEMBER);
    registry.counter("electionCount").inc();
    registry.timer("syncTime").time().stop();
    registry.gauge("n2_peerCommitIndex", () -> () -> 17L);
    registry.gauge("n3_peerCommitIndex", () -> () -> 18L);
    registry(MEMBER.replace("1@", "9@")).counter("electionCount").inc(5);

    assertThat(text())
        .contains(
            """
            # TYPE ratis_part_election_total counter
            ratis_part_election_total 1.0
            """,
            "# TYPE ratis_part_sync_seconds histogram\n",
            "ratis_part_sync_seconds_count 1\n",
            """
            # TYPE ratis_part_peer_commit_index gauge
            ratis_part_peer_commit_index{peer="n2"} 17.0
            ratis_part_peer_commit_index{peer="n3"} 18.0
            """)
        .doesNotContain(" 5.0\n");
  }

  @Test
  void aGaugeThatCannotBeReadIsLeftOut() {
    RatisMetricRegistry registry = registry(MEMBER);
    registry.gauge(
        "stopped",
        () ->
            () -> {
              throw new IllegalStateException("stopped");
            });
    registry.gauge("running", () -> () -> 1);

    assertThat(text())
        .contains("\nratis_part_running 1.0\n")
        .doesNotContain("\nratis_part_stopped");
  }

  @Test
  void aPeerIdInARatisMetricNameBecomesALabel() {
    assertThat(name("follower_n2_match_index"))
        .isEqualTo(new RatisRegistries.Name("ratis_part_follower_match_index", N2));
    assertThat(name("n1@group-1->n2_latency_heartbeat"))
        .isEqualTo(new RatisRegistries.Name("ratis_part_latency_heartbeat", N2));
    assertThat(name("n2_lastHeartbeatElapsedTime"))
        .isEqualTo(new RatisRegistries.Name("ratis_part_last_heartbeat_elapsed_time", N2));
    assertThat(name("follower_append_entry_latency_heartbeat"))
        .isEqualTo(
            new RatisRegistries.Name("ratis_part_follower_append_entry_heartbeat", Labels.EMPTY));
    assertThat(name("numInstallSnapshot"))
        .isEqualTo(new RatisRegistries.Name("ratis_part_install_snapshot", Labels.EMPTY));
  }

  private static RatisRegistries.Name name(String ratisName) {
    return RatisRegistries.Name.of(info(MEMBER), ratisName);
  }

  private static MetricRegistryInfo info(String member) {
    return new MetricRegistryInfo(member, "ratis", "part", "Part");
  }

  private static RatisMetricRegistry registry(String member) {
    return MetricRegistries.global().create(info(member));
  }

  private static String text() {
    PrometheusRegistry exported = new PrometheusRegistry();
    exported.register(RatisRegistries.of(MEMBER));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, exported.scrape());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString(StandardCharsets.UTF_8);
  }
}
