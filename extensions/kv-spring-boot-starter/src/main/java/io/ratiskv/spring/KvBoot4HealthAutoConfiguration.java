package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import java.util.Map;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Provides the health indicator of {@link KvHealthAutoConfiguration} in Spring Boot 4. */
@AutoConfiguration(after = KvAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnEnabledHealthIndicator("ratiskv")
public class KvBoot4HealthAutoConfiguration {
  @Bean
  @ConditionalOnBean(KvClient.class)
  @ConditionalOnMissingBean(name = {"ratiskvHealthIndicator", "ratiskvHealthContributor"})
  HealthContributor ratiskvHealthIndicator(
      Map<String, KvClient> clients, KvProperties properties, ListableBeanFactory beans) {
    return clients.size() == 1
        ? indicator(clients.values().iterator().next(), properties, beans)
        : CompositeHealthContributor.fromMap(clients, kv -> indicator(kv, properties, beans));
  }

  private static HealthIndicator indicator(
      KvClient kv, KvProperties properties, ListableBeanFactory beans) {
    return () -> {
      KvHealth health = KvHealth.check(kv, properties, beans);
      Health.Builder result = health.isUp() ? Health.up() : Health.down();
      if (health.failure() != null) {
        result.withException(health.failure());
      }
      return result.withDetails(health.details()).build();
    };
  }
}
