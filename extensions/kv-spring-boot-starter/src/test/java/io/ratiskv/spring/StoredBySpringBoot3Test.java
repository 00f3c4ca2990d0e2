package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.integration.metadata.MetadataStore;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.validation.BindingResult;
import org.springframework.validation.DirectFieldBindingResult;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.FlashMap;

/**
 * Opens the keys that release 0.15.0 stored in an application of Spring Boot 3.5.16. The files have
 * a key, a tab and a value in Base64 on each line. Never edit them.
 */
@Slow
@SpringBootTest(properties = {"spring.application.name=shop", "ratiskv.cache.time-to-live=1h"})
@AutoConfigureKvCluster
class StoredBySpringBoot3Test {
  /** The cache with one object of each class, under that class's name. */
  private static final String TYPES = "shop/cache/types/";

  private static List<String[]> recorded;

  @BeforeAll
  static void store(@Autowired KvClient kv) throws IOException {
    String lines =
        new ClassPathResource("spring-boot-3.5.keys").getContentAsString(UTF_8)
            + new ClassPathResource("spring-boot-3.5-changed.keys").getContentAsString(UTF_8);
    recorded = lines.lines().map(line -> line.split("\t", -1)).toList();
    recorded.forEach(
        entry -> kv.put(entry[0].getBytes(UTF_8), Base64.getDecoder().decode(entry[1])));
  }

  @Test
  void aUserStaysLoggedInAndCanChangeTheSession(
      @Autowired KvClient kv, @Autowired JavaObjects objects) {
    var sessions =
        new KvSessionRepository(kv, new SessionFormat("shop/sessions/", Duration.ZERO, objects));
    KvSession session = sessions.findByPrincipalName("anna").values().iterator().next();
    session.<List<String>>getAttribute("cart").add("milk");
    sessions.save(session);

    KvSession next = sessions.findById(session.getId());
    assertThat(next.<List<String>>getAttribute("cart")).containsExactly("tea", "milk");
    SecurityContext login = next.getAttribute("SPRING_SECURITY_CONTEXT");
    assertThat(login.getAuthentication().isAuthenticated()).isTrue();
    assertThat(login.getAuthentication().getAuthorities())
        .singleElement()
        .hasToString("ROLE_BUYER");
  }

  @Test
  void cacheEntriesAreFoundByTheirKeys(@Autowired CacheManager caches) {
    Cache prices = caches.getCache("prices");
    assertThat(prices.get("tea", Integer.class)).isEqualTo(3);
    assertThat(prices.get("none").get()).isNull();
    assertThat(prices.get(new SimpleKey("tea", 2), Integer.class)).isEqualTo(6);
    assertThat(prices.get(SimpleKey.EMPTY, Integer.class)).isZero();
    assertThat(prices.get(new SimpleKey("tea", Set.of("gift")), Integer.class)).isEqualTo(4);
    assertThat(prices.get(PageRequest.of(0, 5, Sort.by("name")), Integer.class)).isEqualTo(5);
  }

  @Test
  void springsOwnClassesAreReadable(@Autowired CacheManager caches) {
    assertThat(recorded.stream().map(entry -> entry[0]).filter(key -> key.startsWith(TYPES)))
        .map(key -> key.substring(TYPES.length()))
        .isNotEmpty()
        .allMatch(type -> caches.getCache("types").get(type) != null);
  }

  @Test
  void aSessionKeepsTheObjectsWhoseClassesHaveChanged(
      @Autowired KvClient kv, @Autowired JavaObjects objects) {
    var sessions =
        new KvSessionRepository(kv, new SessionFormat("shop/sessions/", Duration.ZERO, objects));
    // Each save serializes one attribute again, so the session has both versions of some classes.
    for (String name :
        List.of("flash", "fields", "bag", "idBag", "list", "set", "map", "failure")) {
      KvSession session = sessions.findById("changed");
      assertIsWhole(session);
      Object attribute = session.getAttribute(name);
      session.removeAttribute(name);
      session.setAttribute(name, attribute);
      sessions.save(session);
    }
    assertIsWhole(sessions.findById("changed"));
  }

  private static void assertIsWhole(KvSession session) {
    assertThat(session).isNotNull();
    var errors = (BindingResult) session.<FlashMap>getAttribute("flash").get("errors");
    assertThat(errors.getFieldError("pageSize").getCode()).isEqualTo("small");
    assertThat(errors.getFieldValue("sort.sorted")).isEqualTo(true);

    DirectFieldBindingResult fields = session.getAttribute("fields");
    assertThat(fields.getFieldValue("sort.orders[0].property")).isEqualTo("name");
    assertThat(fields).hasFieldOrPropertyWithValue("autoGrowCollectionLimit", Integer.MAX_VALUE);

    // The collections of Hibernate's entities.
    for (String name : List.of("bag", "idBag", "list", "set")) {
      assertThat(session.<Collection<String>>getAttribute(name)).as(name).containsExactly("tea");
    }
    assertThat(session.<Map<String, Integer>>getAttribute("map")).containsEntry("tea", 3);

    assertThat(session.<Exception>getAttribute("failure").getCause())
        .isInstanceOf(ResponseStatusException.class)
        .hasMessageContaining("locked");
  }

  @Test
  void aJobStaysLockedAndMetadataIsKept(
      @Autowired LockProvider locks, @Autowired MetadataStore metadata) {
    var job = new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO);
    assertThat(locks.lock(job)).isEmpty();
    assertThat(metadata.get("file")).isEqualTo("seen");
  }
}
