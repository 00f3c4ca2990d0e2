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
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/**
 * Provides the health indicator {@code ratiskv}. It is up if a quorum responds and the embedded
 * member, if there is one, is ready. With several clients it has a component for each, named after
 * its bean.
 */
@AutoConfiguration(after = KvAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnEnabledHealthIndicator("ratiskv")
public class KvHealthAutoConfiguration {
  @Bean
  @ConditionalOnBean(KvClient.class)
  @ConditionalOnMissingBean(name = {"ratiskvHealthIndicator", "ratiskvHealthContributor"})
  HealthContributor ratiskvHealthIndicator(
      Map<String, KvClient> clients, KvProperties properties, ListableBeanFactory beans) {
    return clients.size() == 1
        ? new KvHealthIndicator(clients.values().iterator().next(), properties, beans)
        : CompositeHealthContributor.fromMap(
            clients, kv -> new KvHealthIndicator(kv, properties, beans));
  }
}
