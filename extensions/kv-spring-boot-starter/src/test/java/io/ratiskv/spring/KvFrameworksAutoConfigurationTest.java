package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.ratiskv.client.KvClient;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.LockProviderToUse;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebSessionIdResolverAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.metadata.ConcurrentMetadataStore;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.integration.metadata.SimpleMetadataStore;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.web.server.session.SpringSessionWebSessionStore;
import org.springframework.web.server.session.DefaultWebSessionManager;
import org.springframework.web.server.session.InMemoryWebSessionStore;

class KvFrameworksAutoConfigurationTest {
  private static final Class<?>[] PARTS = {
    CacheManager.class,
    KvLeaderEvents.class,
    LockProvider.class,
    LockRegistry.class,
    MetadataStore.class,
    SessionRepository.class
  };

  private static final AutoConfigurations STARTER =
      AutoConfigurations.of(
          KvAutoConfiguration.class,
          KvFrameworksAutoConfiguration.class,
          KvCoordinationAutoConfiguration.class);

  @AutoClose private final SilentServer server = new SilentServer();
  @AutoClose private final LogLines log = new LogLines();

  private final String[] settings = {
    "spring.application.name=shop",
    "ratiskv.endpoints=" + server.endpoint(),
    "ratiskv.timeout=1h",
    "ratiskv.close-timeout=10ms",
    "ratiskv.leader-roles=reports",
    "ratiskv.sessions.events=false",
    "spring.session.timeout=300"
  };

  private final WebApplicationContextRunner runner =
      new WebApplicationContextRunner().withConfiguration(STARTER).withPropertyValues(settings);

  private final ReactiveWebApplicationContextRunner reactive =
      new ReactiveWebApplicationContextRunner()
          .withConfiguration(STARTER)
          .withPropertyValues(settings);

  @Test
  void anApplicationWithAllFeaturesStartsWhileTheClusterIsDown() {
    runner
        .withPropertyValues("ratiskv.cache.time-to-live=1m", "ratiskv.sessions.events=true")
        .run(context -> {
          for (Class<?> part : PARTS) {
            assertThat(context).hasSingleBean(part);
          }
          assertThat(log.lines()).noneMatch(line -> line.contains("does not provide"));
          assertThat(context.getBean(SessionEvents.class).isRunning()).isTrue();
          assertThat(context).hasSingleBean(SessionOutageFilter.class);
          assertThat(context.getBean(KvLeaderEvents.class).isRunning()).isTrue();
          assertThat(
                  context.getBean(SessionRepository.class).createSession().getMaxInactiveInterval())
              .isEqualTo(Duration.ofMinutes(5));
        });
  }

  @Test
  void aFeatureIsNotConfiguredIfItsLibraryOrSettingIsMissing() {
    runner
        .withClassLoader(
            new FilteredClassLoader(
                "net.javacrumbs", "org.springframework.integration", "org.springframework.session"))
        .run(context -> {
          assertThat(context).hasSingleBean(KvClient.class);
          for (Class<?> part : PARTS) {
            assertThat(context).doesNotHaveBean(part);
          }
        });
  }

  @Test
  void eachFeatureCanBeDisabled() {
    runner
        .withPropertyValues("ratiskv.cache.time-to-live=1m")
        .withPropertyValues(
            Stream.of("cache", "sessions", "shedlock", "locks", "metadata", "leaders")
                .map(part -> "ratiskv." + part + ".enabled=false")
                .toArray(String[]::new))
        .run(context -> {
          for (Class<?> part : PARTS) {
            assertThat(context).doesNotHaveBean(part);
          }
        });
  }

  @Test
  void anyCacheSettingSelectsTheClusterUnlessSpringsCacheTypeIsSet() {
    WebApplicationContextRunner caching =
        runner.withPropertyValues("ratiskv.cache.times-to-live.exchange.rates=1m");
    caching.run(context -> assertThat(context).hasSingleBean(KvCacheManager.class));
    caching
        .withPropertyValues("spring.cache.type=none")
        .run(context -> assertThat(context).doesNotHaveBean(CacheManager.class));
  }

  @Test
  void eachFeatureThatBacksOffIsLoggedWithTheReason() {
    runner
        .withPropertyValues("spring.cache.type=none", "ratiskv.shedlock.enabled=false")
        .withBean("ownLocks", LockRegistry.class, DefaultLockRegistry::new)
        .withBean("ownSessions", SessionRepository.class, () -> new MapSessionRepository(Map.of()))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.lines())
        .filteredOn(line -> line.contains("does not provide"))
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains("caches", "spring.cache.type"),
            line -> assertThat(line).contains("web sessions", "ownSessions"),
            line -> assertThat(line).contains("ShedLock", "ratiskv.shedlock.enabled"),
            line -> assertThat(line).contains("Integration's locks", "ownLocks"));
  }

  @Test
  void theStarterLogsThatItBacksOffIfNoClientOfSeveralIsPrimary() {
    runner
        .withBean("orders", KvClient.class, () -> server.client().build())
        .withBean("billing", KvClient.class, () -> server.client().build())
        .run(context -> assertThat(context).doesNotHaveBean(SessionRepository.class));
    assertThat(log.lines()).singleElement().asString().contains("sessions", "orders", "billing");
  }

  /** Returns an application without a name, in which only the given feature is enabled. */
  private WebApplicationContextRunner nameless(String feature) {
    return new WebApplicationContextRunner()
        .withConfiguration(STARTER)
        .withPropertyValues(Arrays.copyOfRange(settings, 1, settings.length))
        .withPropertyValues(
            Stream.of("cache", "sessions", "shedlock", "locks", "metadata", "leaders")
                .map(part -> "ratiskv." + part + ".enabled=" + part.equals(feature))
                .toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"cache", "sessions", "shedlock", "locks", "metadata", "leaders"})
  void anApplicationWithoutANameDoesNotStartWithAFeatureThatStoresKeys(String feature) {
    nameless(feature)
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll(
                    "spring.application.name",
                    "ratiskv.key-prefix=spring/",
                    "ratiskv." + feature + ".enabled=false"));
  }

  @Test
  void aWebFluxApplicationWithAnEmptyNameDoesNotStart() {
    reactive
        .withPropertyValues("spring.application.name=")
        .run(context ->
            assertThat(context).getFailure().rootCause().hasMessageContaining("has no name"));
  }

  @Test
  void anApplicationWithoutANameStartsWithAKeyPrefixOrWithOnlyTheClient() {
    nameless("none").run(context -> assertThat(context).hasSingleBean(KvClient.class));
    for (String prefix : List.of("spring/", "")) {
      nameless("sessions")
          .withPropertyValues("ratiskv.key-prefix=" + prefix)
          .run(context ->
              assertThat(context.getBean(SessionFormat.class).prefix())
                  .isEqualTo(prefix + "sessions/"));
    }
  }

  @Test
  void anApplicationWithAnInvalidCacheTtlDoesNotStart() {
    runner
        .withPropertyValues("ratiskv.cache.time-to-live=0")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("ratiskv.cache.time-to-live must be a duration"));
  }

  @Test
  void aWebFluxApplicationStoresItsSessionsInTheCluster() {
    reactive
        .withConfiguration(AutoConfigurations.of(WebFluxAutoConfiguration.class))
        .withPropertyValues("server.reactive.session.cookie.name=SHOP")
        .withConfiguration(AutoConfigurations.of(WebSessionIdResolverAutoConfiguration.class))
        .run(context -> {
          DefaultWebSessionManager manager = context.getBean(DefaultWebSessionManager.class);
          assertThat(manager.getSessionStore()).isInstanceOf(SpringSessionWebSessionStore.class);
          assertThat(manager.getSessionStore().createWebSession().block().getMaxIdleTime())
              .hasMinutes(5);
          assertThat(manager.getSessionIdResolver()).extracting("cookieName").isEqualTo("SHOP");
        });
  }

  @Test
  void aWebFluxApplicationWithoutASessionManagerGetsOne() {
    reactive.run(context ->
        assertThat(context.getBean(DefaultWebSessionManager.class).getSessionStore())
            .isInstanceOf(SpringSessionWebSessionStore.class));
  }

  @Test
  void aWebFluxApplicationIsWarnedIfItsOwnManagerKeepsSessionsInMemory() {
    reactive
        .withBean("webSessionManager", DefaultWebSessionManager.class)
        .run(context ->
            assertThat(context.getBean(DefaultWebSessionManager.class).getSessionStore())
                .isInstanceOf(InMemoryWebSessionStore.class));
    assertThat(log.lines()).anyMatch(line -> line.startsWith("WARN Web sessions stay in memory"));
  }

  @Test
  void aSessionTimeoutOfZeroMeansNeverInAServletApplication() {
    runner
        .withPropertyValues("spring.session.timeout=0")
        .run(context ->
            assertThat(
                    context
                        .getBean(SessionRepository.class)
                        .createSession()
                        .getMaxInactiveInterval())
                .isNegative());
  }

  /** Reports every lock as taken, without asking the provider that it wraps. */
  record Wrapper(LockProvider wrapped) implements ExtensibleLockProvider {
    @Override
    public Optional<SimpleLock> lock(LockConfiguration lock) {
      return Optional.empty();
    }
  }

  static class Report {
    @SchedulerLock(name = "report")
    public void run() {
      throw new AssertionError("the job ran without its lock");
    }
  }

  @EnableSchedulerLock(defaultLockAtMostFor = "1m")
  static class Scheduling {}

  static class WrappingAnExtensibleProvider {
    @Bean
    LockProvider lockProvider(ExtensibleLockProvider ours) {
      return new Wrapper(ours);
    }
  }

  static class WrappingAnyProvider {
    @Bean
    ExtensibleLockProvider wrapper(LockProvider ours) {
      return new Wrapper(ours);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {WrappingAnExtensibleProvider.class, WrappingAnyProvider.class})
  void jobsUseTheApplicationsLockProviderWhichCanWrapOurs(Class<?> wrapping) {
    runner
        .withUserConfiguration(Scheduling.class, wrapping, Report.class)
        .run(context -> {
          assertThat(((Wrapper) context.getBean(LockProvider.class)).wrapped())
              .isInstanceOf(KvLockProvider.class);
          context.getBean(Report.class).run();
        });
    assertThat(log.lines()).noneMatch(line -> line.contains("does not provide ShedLock"));
  }

  @Test
  void anApplicationWithItsOwnLockProviderNeedsNoName() {
    nameless("shedlock")
        .withUserConfiguration(Scheduling.class, Report.class)
        .withBean(LockProvider.class, () -> lock -> Optional.empty())
        .run(context -> assertThatNoException().isThrownBy(context.getBean(Report.class)::run));
  }

  @LockProviderToUse("second")
  static class SecondReport {
    @SchedulerLock(name = "report")
    public void run() {
      throw new AssertionError("the job ran without its lock");
    }
  }

  @Test
  void anApplicationWithSeveralLockProvidersOfItsOwnNeedsNoName() {
    nameless("shedlock")
        .withUserConfiguration(Scheduling.class, SecondReport.class)
        .withBean("first", LockProvider.class, () -> lock -> Optional.of(() -> {}))
        .withBean("second", LockProvider.class, () -> lock -> Optional.empty())
        .run(context ->
            assertThatNoException().isThrownBy(context.getBean(SecondReport.class)::run));
  }

  @Test
  void anApplicationWithoutJCacheGetsTheCacheManager() {
    runner
        .withClassLoader(new FilteredClassLoader("javax.cache"))
        .withPropertyValues("ratiskv.cache.time-to-live=1m")
        .run(context ->
            assertThat(context)
                .hasSingleBean(KvCacheManager.class)
                .doesNotHaveBean(JCacheCoexistence.class));
  }

  @AutoConfiguration
  static class OtherLibrary {
    @Bean
    @ConditionalOnMissingBean
    LockRegistry<?> libraryLocks() {
      return new DefaultLockRegistry();
    }
  }

  @Test
  void beansOfOtherLibrariesWinAndOursHaveTheirMostSpecificTypes() {
    runner
        .withConfiguration(AutoConfigurations.of(OtherLibrary.class))
        .withBean("leaderEvents", String.class, () -> "the application's own")
        .withInitializer(context ->
            context.addBeanFactoryPostProcessor(beans -> {
              assertThat(beans.getType("metadataStore")).isEqualTo(ConcurrentMetadataStore.class);
              assertThat(beans.getType("lockProvider")).isEqualTo(ExtensibleLockProvider.class);
            }))
        .run(context ->
            assertThat(context)
                .getBean(LockRegistry.class)
                .isInstanceOf(DefaultLockRegistry.class));
  }

  @Test
  void anApplicationsOwnBeanTakesPrecedence() {
    MetadataStore own = new SimpleMetadataStore();
    runner
        .withBean("own", MetadataStore.class, () -> own)
        .run(context -> assertThat(context.getBean(MetadataStore.class)).isSameAs(own));
  }
}
