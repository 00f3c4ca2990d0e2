package io.ratiskv.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.micrometer.MicrometerCallListener;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.Environment;

/**
 * Provides a {@link KvClient} unless the application defines one. If the application has several
 * and none is primary, no other bean is derived from them.
 */
@AutoConfiguration
@EnableConfigurationProperties(KvProperties.class)
public class KvAutoConfiguration {
  @Bean
  static StartupChecks ratiskvStartupChecks(Environment environment) {
    return new StartupChecks(environment);
  }

  @Bean
  static LateClose ratiskvLateClose() {
    return new LateClose();
  }

  /**
   * Provides a new builder for each injection, preconfigured with the settings, metrics and
   * tracing.
   */
  @Bean
  @Scope("prototype")
  @ConditionalOnMissingBean
  KvClientBuilder kvClientBuilder(
      KvProperties properties,
      ObjectProvider<MeterRegistry> metrics,
      ClientTracing tracing,
      Environment environment) {
    KvClientBuilder builder = properties.builder();
    // The binder leaves an unresolved placeholder as it is, where getProperty would throw.
    Binder.get(environment)
        .bind("spring.application.name", String.class)
        .ifBound(name -> {
          if (!name.isBlank()) {
            builder.name(name);
          }
        });
    metrics.ifUnique(registry -> builder.callListener(new MicrometerCallListener(registry)));
    return builder.callTracer(tracing.tracer());
  }

  @Bean
  ClientTracing ratiskvClientTracing(ConfigurableListableBeanFactory beans) {
    return new ClientTracing(beans);
  }

  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnSingleCandidate(KvClientBuilder.class)
  KvClient kvClient(KvClientBuilder builder) {
    return builder.build();
  }

  /** Reports the store's usage, unless the application sets the client's endpoints in code. */
  @Bean
  @ConditionalOnMissingBean
  StoreUsage ratiskvStoreUsage(
      KvProperties properties, Environment environment, ConfigurableListableBeanFactory beans) {
    boolean isOurClient =
        beans.containsBeanDefinition("kvClient")
            && KvAutoConfiguration.class
                .getName()
                .equals(beans.getBeanDefinition("kvClient").getFactoryBeanName());
    boolean hasEndpoints =
        Binder.get(environment).bind("ratiskv.endpoints", Bindable.listOf(String.class)).isBound();
    return isOurClient || hasEndpoints
        ? properties.storeUsage(properties.endpoints())
        : StoreUsage.UNKNOWN;
  }

  @Bean
  BackOffReport ratiskvBackOffReport(ConfigurableListableBeanFactory beans) {
    return new BackOffReport(beans);
  }

  /** Provides the client's asynchronous view. Only the {@code KvClient} bean closes the client. */
  @Bean(destroyMethod = "")
  @ConditionalOnMissingBean
  @ConditionalOnSingleCandidate(KvClient.class)
  AsyncKvClient asyncKvClient(KvClient kv) {
    return kv.async();
  }
}
