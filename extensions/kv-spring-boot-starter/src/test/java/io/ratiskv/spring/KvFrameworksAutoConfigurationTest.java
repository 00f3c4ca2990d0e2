package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.metadata.ConcurrentMetadataStore;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.integration.metadata.SimpleMetadataStore;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.session.SessionRepository;

class KvFrameworksAutoConfigurationTest {
  private static final Class<?>[] PARTS = {
    CacheManager.class,
    KvLeaderEvents.class,
    LockProvider.class,
    LockRegistry.class,
    MetadataStore.class,
    SessionRepository.class
  };

  private final WebApplicationContextRunner runner =
      new WebApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  KvAutoConfiguration.class,
                  KvFrameworksAutoConfiguration.class,
                  KvCoordinationAutoConfiguration.class))
          .withPropertyValues(
              "ratiskv.endpoints=127.0.0.1:1",
              "ratiskv.timeout=1h",
              "ratiskv.close-timeout=10ms",
              "ratiskv.leader-roles=reports",
              "spring.session.timeout=300");

  @Test
  void anApplicationWithAllPartsStartsWhileTheClusterIsAway() {
    runner
        .withPropertyValues("ratiskv.cache.time-to-live=1m")
        .run(
            context -> {
              for (Class<?> part : PARTS) {
                assertThat(context).hasSingleBean(part);
              }
              assertThat(context.getBean("leaderEvents", KvLeaderEvents.class).isRunning())
                  .isTrue();
              assertThat(
                      context
                          .getBean(SessionRepository.class)
                          .createSession()
                          .getMaxInactiveInterval())
                  .isEqualTo(Duration.ofMinutes(5));
            });
  }

  @Test
  void aPartWhoseLibraryOrSettingIsMissingIsNotThere() {
    runner
        .withClassLoader(
            new FilteredClassLoader(
                "net.javacrumbs", "org.springframework.integration", "org.springframework.session"))
        .run(
            context -> {
              assertThat(context).hasSingleBean(KvClient.class);
              for (Class<?> part : PARTS) {
                assertThat(context).doesNotHaveBean(part);
              }
            });
  }

  @Test
  void eachPartCanBeSwitchedOff() {
    runner
        .withPropertyValues("ratiskv.cache.time-to-live=1m")
        .withPropertyValues(
            Stream.of("cache", "sessions", "shedlock", "locks", "metadata", "leaders")
                .map(part -> "ratiskv." + part + ".enabled=false")
                .toArray(String[]::new))
        .run(
            context -> {
              for (Class<?> part : PARTS) {
                assertThat(context).doesNotHaveBean(part);
              }
            });
  }

  @Test
  void anyCacheSettingSelectsTheClusterUnlessSpringsCacheTypeIsSet() {
    WebApplicationContextRunner caching =
        runner.withPropertyValues("ratiskv.cache.times-to-live.prices=1m");
    caching.run(context -> assertThat(context).hasSingleBean(KvCacheManager.class));
    caching
        .withPropertyValues("spring.cache.type=none")
        .run(context -> assertThat(context).doesNotHaveBean(CacheManager.class));
  }

  @AutoConfiguration
  static class OtherLibrary {
    @Bean
    @ConditionalOnMissingBean
    LockRegistry libraryLocks() {
      return new DefaultLockRegistry();
    }
  }

  @Test
  void beansOfOtherLibrariesWinAndOursHaveTheirMostSpecificTypes() {
    runner
        .withConfiguration(AutoConfigurations.of(OtherLibrary.class))
        .withBean("leaderEvents", String.class, () -> "the application's own")
        .withInitializer(
            context ->
                context.addBeanFactoryPostProcessor(
                    beans -> {
                      assertThat(beans.getType("metadataStore"))
                          .isEqualTo(ConcurrentMetadataStore.class);
                      assertThat(beans.getType("lockProvider"))
                          .isEqualTo(ExtensibleLockProvider.class);
                    }))
        .run(
            context ->
                assertThat(context)
                    .getBean(LockRegistry.class)
                    .isInstanceOf(DefaultLockRegistry.class));
  }

  @Test
  void whatTheApplicationMakesItselfGoesFirst() {
    MetadataStore own = new SimpleMetadataStore();
    runner
        .withBean("own", MetadataStore.class, () -> own)
        .run(context -> assertThat(context.getBean(MetadataStore.class)).isSameAs(own));
  }
}
