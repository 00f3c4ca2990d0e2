package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.session.autoconfigure.SessionAutoConfiguration;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.web.server.WebSession;
import org.springframework.web.server.session.DefaultWebSessionManager;
import org.springframework.web.server.session.WebSessionStore;

/** Tests the starter together with Spring Boot's own cache manager and WebFlux session manager. */
@Slow
@ExtendWith(KvClusterExtension.class)
class OtherProvidersTest {
  private static ReactiveWebApplicationContextRunner runner;

  @EnableCaching
  static class Caching {}

  @BeforeAll
  static void configure(TestCluster cluster) {
    runner =
        new ReactiveWebApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(
                    CacheAutoConfiguration.class,
                    KvAutoConfiguration.class,
                    KvFrameworksAutoConfiguration.class,
                    SessionAutoConfiguration.class,
                    WebFluxAutoConfiguration.class))
            .withPropertyValues(
                "ratiskv.endpoints=" + String.join(",", cluster.endpoints()),
                "spring.application.name=shop");
  }

  @Test
  void theJCacheManagerRemainsWhileSpringsCachesAreInTheCluster() {
    runner
        .withUserConfiguration(Caching.class)
        .withPropertyValues("ratiskv.cache.time-to-live=1m", "spring.cache.cache-names=entities")
        .run(context -> {
          assertThat(context.getBean(javax.cache.CacheManager.class).getCacheNames())
              .containsExactly("entities");
          CacheManager caches = context.getBean(CacheManager.class);
          assertThat(context.getBean("cacheManager")).isSameAs(caches);
          caches.getCache("prices").put("apple", 3);
          assertThat(context.getBean(KvClient.class).count(KeyRange.prefix("shop/cache/prices/")))
              .isPositive();
        });
  }

  @Test
  void webFluxSessionsAreInTheCluster() {
    runner.run(context -> {
      WebSessionStore store = context.getBean(DefaultWebSessionManager.class).getSessionStore();
      WebSession session = store.createWebSession().block();
      session.getAttributes().put("user", "anna");
      session.getAttributes().put("cart", new ArrayList<String>());
      session.save().block();
      assertThat(context.getBean(KvClient.class).get("shop/sessions/" + session.getId()).found())
          .isTrue();

      WebSession next = store.retrieveSession(session.getId()).block();
      next.<List<String>>getRequiredAttribute("cart").add("tea");
      next.save().block();
      assertThat(store.retrieveSession(session.getId()).block().getAttributes())
          .containsEntry("user", "anna")
          .containsEntry("cart", List.of("tea"));
    });
  }
}
