package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;

@Slow
@ExtendWith(KvClusterExtension.class)
class KvSessionRepositoryTest {
  private static KvClient kv;
  private static KvSessionRepository sessions;

  @BeforeAll
  static void start(KvClient client) {
    kv = client;
    sessions =
        new KvSessionRepository(
            client,
            new SessionFormat(
                "sessions/", Duration.ofMinutes(30), new JavaObjects(List.of(), null)));
  }

  /** Returns the id of a new session. */
  private static String newSession() {
    KvSession session = sessions.createSession();
    session.setAttribute("user", "anna");
    sessions.save(session);
    return session.getId();
  }

  @Test
  void concurrentRequestsKeepEachOthersChanges() {
    String id = newSession();
    KvSession one = sessions.findById(id);
    KvSession two = sessions.findById(id);
    one.setAttribute("cart", "pears");
    one.removeAttribute("user");
    two.setAttribute("colour", "blue");
    sessions.save(one);
    sessions.save(two);
    KvSession now = sessions.findById(id);
    assertThat(now.getAttributeNames()).containsExactlyInAnyOrder("cart", "colour");
    assertThat((String) now.getAttribute("cart")).isEqualTo("pears");
    assertThat(now.getCreationTime()).isEqualTo(one.getCreationTime());
  }

  @Test
  void aDeletedSessionIsNotRevivedByLateRequests() {
    String id = newSession();
    KvSession late = sessions.findById(id);
    KvSession reader = sessions.findById(id);
    sessions.deleteById(id);
    late.setAttribute("cart", "pears");
    reader.setLastAccessedTime(Instant.now());
    sessions.save(late);
    sessions.save(reader);
    assertThat(sessions.findById(id)).isNull();
  }

  @Test
  void aSessionKeepsItsAttributesWhenItsIdChanges() {
    String id = newSession();
    KvSession session = sessions.findById(id);
    String changed = session.changeSessionId();
    sessions.save(session);
    assertThat(sessions.findById(id)).isNull();
    assertThat((String) sessions.findById(changed).getAttribute("user")).isEqualTo("anna");
    session.setAttribute("cart", "pears");
    sessions.save(session);
    assertThat((String) sessions.findById(changed).getAttribute("cart")).isEqualTo("pears");
  }

  @Test
  void eachRequestResetsTheSessionsIdleTimeout() {
    String id = newSession();
    kv.expire("sessions/" + id, Expiry.after(Duration.ofMinutes(10)));
    KvSession session = sessions.findById(id);
    assertThat(session.getLastAccessedTime())
        .isBetween(
            Instant.now().minus(Duration.ofMinutes(21)),
            Instant.now().minus(Duration.ofMinutes(19)));
    long version = kv.get("sessions/" + id).version();
    session.setLastAccessedTime(Instant.now());
    sessions.save(session);
    assertThat(kv.get("sessions/" + id).expiresAfter().orElseThrow())
        .isGreaterThan(Duration.ofMinutes(29));
    assertThat(kv.get("sessions/" + id).version()).isEqualTo(version);
  }

  @Test
  void concurrentRequestsDoNotReviveAShortenedTimeout() {
    String id = newSession();
    KvSession reader = sessions.findById(id);
    KvSession writer = sessions.findById(id);
    KvSession shortener = sessions.findById(id);
    shortener.setMaxInactiveInterval(Duration.ofMinutes(5));
    sessions.save(shortener);
    reader.setLastAccessedTime(Instant.now());
    sessions.save(reader);
    assertThat(kv.get("sessions/" + id).expiresAfter().orElseThrow().toMinutes()).isLessThan(6);
    writer.setAttribute("cart", "pears");
    sessions.save(writer);
    assertThat(sessions.findById(id).getMaxInactiveInterval()).hasMinutes(5);
  }

  @Test
  void aSessionTimesOutEvenIfAnOlderReleaseRenewedItWithAnOutdatedTtl() {
    KvSession session = sessions.findById(newSession());
    session.setMaxInactiveInterval(Duration.ofMinutes(5));
    session.setLastAccessedTime(Instant.now().minus(Duration.ofMinutes(6)));
    sessions.save(session);
    kv.expire("sessions/" + session.getId(), Expiry.after(Duration.ofMinutes(30)));
    assertThat(sessions.findById(session.getId())).isNull();
  }

  @Test
  void anOversizedCookieMatchesNoSession() {
    assertThat(sessions.findById("x".repeat(5_000))).isNull();
    sessions.deleteById("x".repeat(5_000));
  }

  @Test
  void sessionsAreFoundByTheirUser() {
    KvSession first = logIn("dora");
    KvSession second = logIn("dora");
    logIn("dora/b");
    second.changeSessionId();
    sessions.save(second);
    assertThat(sessions.findByPrincipalName("dora"))
        .containsOnlyKeys(first.getId(), second.getId());

    sessions.deleteById(first.getId());
    second.removeAttribute("SPRING_SECURITY_CONTEXT");
    sessions.save(second);
    assertThat(sessions.findByPrincipalName("dora")).isEmpty();
    assertThat(kv.count(KeyRange.prefix("sessions/by-user/"))).isOne();

    // Simulate a session of release 0.2.0, which has no index key. The next request creates it.
    KvSession old = sessions.findByPrincipalName("dora/b").values().iterator().next();
    kv.deleteRange(KeyRange.prefix("sessions/by-user/"));
    old.setLastAccessedTime(Instant.now());
    sessions.save(old);
    assertThat(sessions.findByPrincipalName("dora/b")).containsOnlyKeys(old.getId());
  }

  private static KvSession logIn(String user) {
    KvSession session = sessions.createSession();
    session.setAttribute(
        "SPRING_SECURITY_CONTEXT",
        new SecurityContextImpl(new UsernamePasswordAuthenticationToken(user, null, List.of())));
    sessions.save(session);
    return session;
  }

  @Test
  void aCustomSerializerStoresAttributesThatAreNotSerializable() {
    record Note(String text) {}
    KvSerializer notes =
        new KvSerializer() {
          @Override
          public byte[] serialize(Object value) {
            return ((Note) value).text().getBytes(UTF_8);
          }

          @Override
          public Object deserialize(byte[] bytes) {
            return new Note(new String(bytes, UTF_8));
          }
        };
    KvSessionRepository custom =
        new KvSessionRepository(
            kv,
            new SessionFormat(
                "sessions/", Duration.ofMinutes(1), new JavaObjects(List.of(), null, notes)));
    KvSession session = custom.createSession();
    session.setAttribute("note", new Note("pears"));
    custom.save(session);
    assertThat((Note) custom.findById(session.getId()).getAttribute("note"))
        .isEqualTo(new Note("pears"));
    assertThat(sessions.findById(session.getId())).isNull();
  }

  @Test
  void aSessionWithANegativeTimeoutNeverExpires() {
    KvSession session = sessions.createSession();
    session.setMaxInactiveInterval(Duration.ofSeconds(-1));
    sessions.save(session);
    assertThat(kv.get("sessions/" + session.getId()).expiresAfter()).isEmpty();
    assertThat(sessions.findById(session.getId()).isExpired()).isFalse();
  }
}
