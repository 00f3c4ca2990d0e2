package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import java.util.Iterator;
import java.util.Map;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.CompositeHealthContributor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthContributor;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.NamedContributor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/**
 * Provides the health indicator {@code ratiskv} in Spring Boot 3. It is up if a quorum responds and
 * the embedded member, if there is one, is ready. With several clients it has a component for each,
 * named after its bean.
 *
 * @see KvBoot4HealthAutoConfiguration
 */
@AutoConfiguration(after = KvAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnEnabledHealthIndicator("ratiskv")
public class KvHealthAutoConfiguration {
  /** Provides the indicator as a {@link HealthIndicator}, so applications can inject that type. */
  @Bean
  @ConditionalOnSingleCandidate(KvClient.class)
  @ConditionalOnMissingBean(name = {"ratiskvHealthIndicator", "ratiskvHealthContributor"})
  HealthIndicator ratiskvHealthIndicator(
      KvClient primary,
      Map<String, KvClient> clients,
      KvProperties properties,
      ListableBeanFactory beans) {
    HealthIndicator indicator = indicator(primary, properties, beans);
    return clients.size() == 1
        ? indicator
        : new PrimaryAndOthers(indicator, ratiskvHealthOfAllClients(clients, properties, beans));
  }

  @Bean("ratiskvHealthIndicator")
  @ConditionalOnBean(KvClient.class)
  @ConditionalOnMissingBean(name = {"ratiskvHealthIndicator", "ratiskvHealthContributor"})
  CompositeHealthContributor ratiskvHealthOfAllClients(
      Map<String, KvClient> clients, KvProperties properties, ListableBeanFactory beans) {
    return CompositeHealthContributor.fromMap(clients, kv -> indicator(kv, properties, beans));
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

  /**
   * A contributor that shows every client in Actuator, but checks only the primary one when
   * application code calls it as an indicator.
   */
  private record PrimaryAndOthers(HealthIndicator primary, CompositeHealthContributor all)
      implements HealthIndicator, CompositeHealthContributor {
    @Override
    public Health health() {
      return primary.health();
    }

    @Override
    public HealthContributor getContributor(String name) {
      return all.getContributor(name);
    }

    @Override
    public Iterator<NamedContributor<HealthContributor>> iterator() {
      return all.iterator();
    }
  }
}
