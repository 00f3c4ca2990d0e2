package io.ratiskv.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.cache.CacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;

/**
 * Stores caches and web sessions in the cluster. Like every provider of them, it has to run before
 * Spring Boot's configurations; among such providers it runs last, and so backs off from them.
 */
@AutoConfiguration(
    after = KvAutoConfiguration.class,
    // Those of Spring Boot 3 and 4.
    beforeName = {
      "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration",
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration",
      "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration",
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration"
    })
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnSingleCandidate(KvClient.class)
@EnableConfigurationProperties(KvFrameworkProperties.class)
class KvFrameworksAutoConfiguration {
  private static final Logger LOG = LoggerFactory.getLogger(KvFrameworksAutoConfiguration.class);

  /** Keeps the keys of different applications apart. */
  static final String PREFIX = "${ratiskv.key-prefix:${spring.application.name:spring}/}";

  /** Logs that a part is active, and returns the prefix of its keys. */
  static String activate(String part, String what, String prefix) {
    String keys = prefix + part + "/";
    LOG.info(
        "Ratis KV stores {} under {} (to disable: ratiskv.{}.enabled=false)", what, keys, part);
    return keys;
  }

  @Bean
  JavaObjects ratiskvObjects(
      KvFrameworkProperties properties,
      ObjectProvider<KvSerializer> serializer,
      ApplicationContext context) {
    List<String> packages = new ArrayList<>(properties.trustedPackages());
    if (AutoConfigurationPackages.has(context)) {
      packages.addAll(AutoConfigurationPackages.get(context));
    }
    return new JavaObjects(packages, context.getClassLoader(), serializer.getIfAvailable());
  }

  @Configuration(proxyBeanMethods = false)
  @Conditional(OnClusterCaches.class)
  static class Caches {
    @Bean
    @ConditionalOnMissingBean(value = CacheManager.class, name = "cacheManager")
    CacheManager cacheManager(
        KvClient kv,
        @Value(PREFIX) String prefix,
        KvFrameworkProperties properties,
        JavaObjects objects,
        ObjectProvider<StoreUsage> usage,
        ObjectProvider<MeterRegistry> metrics) {
      KvCacheManager manager =
          new KvCacheManager(
              kv,
              activate("cache", "caches", prefix),
              properties.cache(),
              objects,
              usage.getIfAvailable(() -> StoreUsage.UNKNOWN));
      metrics.ifUnique(registry -> new CacheMetrics(registry).bind(manager));
      return manager;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @ConditionalOnClass(SessionRepository.class)
  @ConditionalOnProperty(name = "ratiskv.sessions.enabled", matchIfMissing = true)
  @ConditionalOnMissingBean(value = SessionRepository.class, name = "sessionRepository")
  // These are configured by or after Spring Boot's session configuration.
  @ConditionalOnMissingClass({
    "com.hazelcast.spring.session.HazelcastIndexedSessionRepository",
    "org.mongodb.spring.session.MongoIndexedSessionRepository",
    "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
    "org.springframework.session.data.redis.RedisSessionRepository",
    "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository",
    "org.springframework.session.jdbc.JdbcIndexedSessionRepository"
  })
  @EnableSpringHttpSession
  static class Sessions {
    @Bean
    KvSessionRepository sessionRepository(
        KvClient kv,
        @Value(PREFIX) String prefix,
        @Value("${spring.session.timeout:${server.servlet.session.timeout:30m}}") String timeout,
        JavaObjects objects) {
      Duration life = DurationStyle.detectAndParse(timeout, ChronoUnit.SECONDS);
      return new KvSessionRepository(
          kv, activate("sessions", "web sessions", prefix), life, objects);
    }
  }
}
