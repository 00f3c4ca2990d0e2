package io.ratiskv.spring;

import static com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.session.MapSession;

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

  private static List<String> list(KvSession session, String name) {
    return session.getAttribute(name);
  }

  /** Returns the id of a new session with the empty lists "cart" and "history". */
  private static String newShopper(KvSessionRepository repository) {
    KvSession session = repository.createSession();
    session.setAttribute("cart", new ArrayList<String>());
    session.setAttribute("history", new ArrayList<String>());
    repository.save(session);
    return session.getId();
  }

  @Test
  void aChangeToAnAttributesObjectIsSavedEvenAfterAnEarlierSave() {
    KvSession session = sessions.createSession();
    List<String> cart = new ArrayList<>();
    session.setAttribute("cart", cart);
    sessions.save(session);
    cart.add("tea");
    sessions.save(session);
    KvSession next = sessions.findById(session.getId());
    list(next, "cart").add("milk");
    sessions.save(next);
    assertThat(list(sessions.findById(session.getId()), "cart")).containsExactly("tea", "milk");
  }

  @Test
  void concurrentRequestsKeepEachOthersChangesToObjects() {
    String id = newShopper(sessions);
    KvSession one = sessions.findById(id);
    KvSession two = sessions.findById(id);
    list(one, "cart").add("tea");
    // Spring MVC sets a session-scoped bean again after it was only read.
    two.setAttribute("cart", list(two, "cart"));
    list(two, "history").add("/home");
    sessions.save(one);
    sessions.save(two);
    assertThat(list(sessions.findById(id), "cart")).containsExactly("tea");
    assertThat(list(sessions.findById(id), "history")).containsExactly("/home");
  }

  @Test
  void anObjectIsStillTrackedAfterAConflictWithAnotherRequest() {
    String id = newShopper(sessions);
    KvSession one = sessions.findById(id);
    KvSession two = sessions.findById(id);
    List<String> cart = list(two, "cart");
    one.setAttribute("colour", "blue");
    two.setAttribute("size", "small");
    sessions.save(one);
    sessions.save(two);
    cart.add("tea");
    sessions.save(two);
    assertThat(list(sessions.findById(id), "cart")).containsExactly("tea");
  }

  @Test
  void aChangeToAnObjectDoesNotUndoItsRemovalByAnotherRequest() {
    String id = newShopper(sessions);
    KvSession late = sessions.findById(id);
    KvSession checkout = sessions.findById(id);
    checkout.removeAttribute("cart");
    sessions.save(checkout);
    list(late, "cart").add("tea");
    sessions.save(late);
    assertThat(sessions.findById(id).getAttributeNames()).containsExactly("history");
  }

  @Test
  void attributesKeepSharingAnObjectThatARequestModifies() {
    KvSession session = sessions.createSession();
    List<String> cart = new ArrayList<>();
    session.setAttribute("cart", cart);
    session.setAttribute("order", new ArrayList<>(List.of(cart)));
    sessions.save(session);
    session = sessions.findById(session.getId());
    list(session, "order").add("express");
    sessions.save(session);
    session = sessions.findById(session.getId());
    list(session, "cart").add("tea");
    sessions.save(session);
    assertThat(sessions.findById(session.getId()).<List<Object>>getAttribute("order"))
        .containsExactly(List.of("tea"), "express");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAModifiedObjectCausesAWriteEvenIfTheSerializerAddsASalt(boolean isSalted) {
    JavaObjects java = new JavaObjects(List.of(), null);
    AtomicLong salt = new AtomicLong();
    KvSerializer salting =
        new KvSerializer() {
          @Override
          public byte[] serialize(Object value) {
            return java.write(List.of(value, salt.incrementAndGet()));
          }

          @Override
          public Object deserialize(byte[] bytes) {
            return ((List<?>) java.read(bytes)).get(0);
          }
        };
    JavaObjects objects = new JavaObjects(List.of(), null, isSalted ? salting : null);
    var repository =
        new KvSessionRepository(kv, new SessionFormat("salt/", Duration.ofMinutes(5), objects));
    String id = newShopper(repository);
    long version = kv.get("salt/" + id).version();
    KvSession session = repository.findById(id);
    assertThat(list(session, "cart")).isEmpty();
    repository.save(session);
    assertThat(kv.get("salt/" + id).version()).isEqualTo(version);
    list(session, "cart").add("tea");
    repository.save(session);
    assertThat(list(repository.findById(id), "cart")).containsExactly("tea");
  }

  static final class CartV1 implements Serializable {
    private static final long serialVersionUID = 1;
    String item = "pears";
  }

  static final class CartV2 implements Serializable {
    private static final long serialVersionUID = 1;
    String item = "pears";
    String coupon = "TEN";
  }

  /** Renames a class in a stored session, as if another version of it were deployed. */
  private static void deploy(String id, String from, String to) {
    String stored = new String(kv.get("sessions/" + id).value(), ISO_8859_1);
    kv.put(
        "sessions/" + id,
        stored.replace(from, to).getBytes(ISO_8859_1),
        Expiry.after(Duration.ofMinutes(30)));
  }

  @Test
  void anAttributeThatARequestDidNotChangeKeepsTheFieldsThatItsClassLacks() {
    JavaObjects objects = new JavaObjects(List.of("io.ratiskv.spring"), null);
    var repository =
        new KvSessionRepository(
            kv, new SessionFormat("sessions/", Duration.ofMinutes(30), objects));
    MapSession stored = new MapSession();
    stored.setAttribute("cart", new CartV2());
    kv.put("sessions/" + stored.getId(), objects.write(stored));
    deploy(stored.getId(), "CartV2", "CartV1");

    KvSession one = repository.findById(stored.getId());
    KvSession two = repository.findById(stored.getId());
    one.setAttribute("page", "/home");
    repository.save(one);
    two.setAttribute("cart", two.<CartV1>getAttribute("cart"));
    two.setAttribute("colour", "blue");
    repository.save(two);
    String id = two.changeSessionId();
    repository.save(two);

    deploy(id, "CartV1", "CartV2");
    MapSession now = (MapSession) objects.read(kv.get("sessions/" + id).value());
    assertThat(now.<CartV2>getAttribute("cart").coupon).isEqualTo("TEN");
    assertThat(now.getAttributeNames()).containsExactlyInAnyOrder("cart", "page", "colour");
  }

  @Test
  void anUnchangedAttributeKeepsTheJsonPropertiesThatItsClassLacks() {
    record Cart(String item) {}
    JsonMapper json = JsonMapper.builder().disable(FAIL_ON_UNKNOWN_PROPERTIES).build();
    KvSerializer carts =
        new KvSerializer() {
          @Override
          public byte[] serialize(Object value) {
            return assertDoesNotThrow(() -> json.writeValueAsBytes(value));
          }

          @Override
          public Object deserialize(byte[] bytes) {
            return assertDoesNotThrow(() -> json.readValue(bytes, Cart.class));
          }
        };
    JavaObjects objects = new JavaObjects(List.of(), null, carts);
    var repository =
        new KvSessionRepository(kv, new SessionFormat("json/", Duration.ofMinutes(5), objects));
    KvSession newer = repository.createSession();
    newer.setAttribute("cart", Map.of("item", "pears", "coupon", "TEN"));
    repository.save(newer);

    KvSession older = repository.findById(newer.getId());
    older.setAttribute("saved", older.<Cart>getAttribute("cart"));
    repository.save(older);
    assertThat(kv.get("json/" + newer.getId()).valueAsString())
        .contains("saved")
        .containsOnlyOnce("\"coupon\":\"TEN\"");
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
