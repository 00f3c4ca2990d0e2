package io.ratiskv.spring;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.embedded.KvMember;
import java.io.IOException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Runs an embedded cluster member, and provides its client as the application's client. */
@AutoConfiguration(before = KvAutoConfiguration.class)
@ConditionalOnProperty("ratiskv.member.id")
class KvMemberAutoConfiguration {
  /** The name of {@link KvMember}, whose library is optional. */
  static final String MEMBER_CLASS = "io.ratiskv.embedded.KvMember";

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(KvMember.class)
  @ConditionalOnProperty(name = "ratiskv.member.enabled", matchIfMissing = true)
  @EnableConfigurationProperties(KvMemberProperties.class)
  static class Member {
    /** Starts the member in the background, even while the other members are down. */
    @Bean
    @ConditionalOnMissingBean
    KvMember kvMember(KvMemberProperties member, KvProperties client, KvClientBuilder builder)
        throws IOException {
      KvMember.Builder settings =
          KvMember.builder(member.id(), member.members(), member.data())
              .insecurePlainText(member.insecurePlainText())
              .autoRejoin(member.autoRejoin())
              .engine(member.engine())
              .client(builder);
      if (!client.cluster().isEmpty()) {
        settings.cluster(client.cluster());
      }
      if (client.tls() != null) {
        settings.tls(client.tls().files());
      }
      if (member.maxData() != null) {
        settings.maxData(member.maxData().toBytes());
      }
      if (member.watchHistory() != null) {
        settings.watchHistory(member.watchHistory().toBytes());
      }
      if (member.diskCache() != null) {
        settings.diskCache(member.diskCache().toBytes());
      }
      if (member.http() != null) {
        settings.http(member.http());
      }
      return settings.start();
    }

    @Bean
    StoreUsage ratiskvStoreUsage(KvMemberProperties member, KvProperties client) {
      return member.members().isEmpty()
          ? StoreUsage.UNKNOWN
          : client.storeUsage(KvMember.endpoints(member.members()));
    }

    /** Adds the server's metrics to {@code /actuator/prometheus}. */
    @Bean
    SmartInitializingSingleton ratiskvMemberMetrics(
        KvMember member, ObjectProvider<PrometheusRegistry> prometheus) {
      return () -> prometheus.ifUnique(registry -> registry.register(member.metrics()));
    }

    /** Provides the member's client. The member closes it. */
    @Bean(destroyMethod = "")
    @ConditionalOnMissingBean
    KvClient kvClient(KvMember member) {
      return member.client();
    }
  }
}
