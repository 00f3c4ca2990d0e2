package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Status;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.integration.support.locks.LockRegistry;

@ExtendWith(KvClusterExtension.class)
class SpringBoot4ApplicationTest {
  @EnableAutoConfiguration
  static class Application {}

  @Test
  void aSpringBoot4ApplicationGetsAClientMetricsAndAHealthIndicator(TestCluster cluster) {
    assertThat(SpringBootVersion.getVersion()).startsWith("4.");
    try (ConfigurableApplicationContext application =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(
                "ratiskv.endpoints=" + String.join(",", cluster.endpoints()),
                "spring.application.name=shop")
            .run()) {
      application.getBean(KvClient.class).put("greeting", "hello");
      AsyncKvClient async = application.getBean(AsyncKvClient.class);
      assertThat(async.get("greeting").join().valueAsString()).isEqualTo("hello");
      assertThat(application.getBean(MeterRegistry.class).getMeters())
          .anyMatch(meter -> meter.getId().getName().startsWith("ratiskv."));
      HealthEndpoint health = application.getBean(HealthEndpoint.class);
      assertThat(health.healthForPath("ratiskv").getStatus()).isEqualTo(Status.UP);
      cluster.kill("n1");
      cluster.kill("n2");
      assertThat(health.healthForPath("ratiskv").getStatus()).isEqualTo(Status.DOWN);
    }
  }

  @Slow
  @Test
  void springBoot4LibrariesStoreLocksCachesAndMetadataInTheCluster(TestCluster cluster)
      throws InterruptedException {
    try (ConfigurableApplicationContext application =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .properties(
                "ratiskv.endpoints=" + String.join(",", cluster.endpoints()),
                "ratiskv.cache.times-to-live.fruit.prices=1m",
                "spring.application.name=shop")
            .run()) {
      LockRegistry<?> locks = application.getBean(LockRegistry.class);
      KvClient kv = application.getBean(KvClient.class);
      KeyRange all = KeyRange.prefix("shop/");
      assertThat(locks.<Long, RuntimeException>executeLocked("order", () -> kv.count(all)))
          .isEqualTo(1);
      assertThat(kv.count(all)).isZero();

      LockConfiguration minute =
          new LockConfiguration(ClockProvider.now(), "job", Duration.ofMinutes(1), Duration.ZERO);
      SimpleLock lock = application.getBean(LockProvider.class).lock(minute).orElseThrow();
      assertThat(application.getBean(LockProvider.class).lock(minute)).isEmpty();
      lock.unlock();

      Cache prices = application.getBean(CacheManager.class).getCache("fruit.prices");
      assertThat(prices.get("apple", () -> 3)).isEqualTo(3);
      assertThat(prices.get("apple", Integer.class)).isEqualTo(3);
      assertThat(kv.get("shop/cache/fruit.prices/apple").expiresAfter().orElseThrow())
          .isLessThanOrEqualTo(Duration.ofMinutes(1));

      application.getBean(MetadataStore.class).put("file", "seen");
      assertThat(application.getBean(MetadataStore.class).get("file")).isEqualTo("seen");
    }
  }
}
