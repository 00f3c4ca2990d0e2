package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.common.KeyValue;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.micrometer.MicrometerCallListener;
import io.ratiskv.micrometer.MicrometerCallTracer;
import io.ratiskv.testkit.TestCluster;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests a complete application against a cluster, as the manual shows it. */
@SpringBootTest(properties = "ratiskv.tls.authorities=only-in-production.pem")
@AutoConfigureKvCluster
@ExtendWith(OutputCaptureExtension.class)
class ApplicationTest {
  /** An application without component scanning, because its package is the starter's own. */
  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class Application {}

  @Autowired private TestCluster cluster;
  @Autowired private KvClient kv;
  @Autowired private AsyncKvClient async;
  @Autowired private MeterRegistry metrics;
  @Autowired private HealthEndpoint health;

  @Test
  void anApplicationHasAClientWithMetrics() {
    kv.put("greeting", "hello");
    assertThat(async.get("greeting").join().valueAsString()).isEqualTo("hello");
    assertThat(metrics.get(MicrometerCallListener.NAME).tag("kind", "put").timers())
        .anyMatch(timer -> timer.count() == 1);
  }

  @Test
  void theHealthOfTheClusterIsPartOfTheApplicationsHealth() {
    assertThat(health.healthForPath("ratiskv").getStatus()).isEqualTo(Status.UP);
  }

  @Test
  void theTestClusterProducesNoRatisLogOutput(CapturedOutput output) {
    cluster.killLeader();
    cluster.leader();
    // Ignore output from before the application started: the test configuration enables Ratis logs.
    String logged = output.toString();
    logged = logged.substring(logged.indexOf(":: Spring Boot ::"));
    // Logback prints this if a server logs while Spring Boot replaces the logging configuration.
    logged = logged.replaceAll(".*No appenders present in context.*", "");
    assertThat(logged).doesNotContain("org.apache.ratis").doesNotContain("o.a.r.");
  }

  @Test
  void callsAreChildrenOfTheCallersObservationAndShowNoData(
      @Autowired KvClient client, @Autowired ObservationRegistry registry) {
    List<String> spans = new CopyOnWriteArrayList<>();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<Observation.Context>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return MicrometerCallTracer.NAME.equals(context.getName());
              }

              @Override
              public void onStop(Observation.Context context) {
                var parent = context.getParentObservation();
                String name = parent == null ? "none" : parent.getContextView().getContextualName();
                spans.add(
                    name
                        + " > "
                        + context.getAllKeyValues().stream().map(KeyValue::getValue).toList());
              }
            });

    client.get("untraced");
    Observation.createNotStarted("request", registry)
        .contextualName("request")
        .observe(() -> {
          client.transact(tx -> {
            tx.put("traced", tx.get("traced").valueAsString("secret"));
            return null;
          });
          assertThatThrownBy(() -> client.transact(tx -> Long.parseLong("secret")))
              .isInstanceOf(NumberFormatException.class);
          client.async().delete("traced").join();
        });

    assertThat(spans)
        .containsExactly(
            "ratiskv transact > [done, get]",
            "ratiskv transact > [done, transaction]",
            "request > [done, transact]",
            "request > [not_applied, transact]",
            "request > [done, delete]");
  }
}
