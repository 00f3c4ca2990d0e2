package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.session.web.server.session.SpringSessionWebSessionStore;
import org.springframework.web.server.WebSession;
import reactor.core.publisher.Mono;

@Slow
@ExtendWith(KvClusterExtension.class)
class KvReactiveSessionRepositoryTest {
  private static final SessionFormat FORMAT =
      new SessionFormat("sessions/", Duration.ofMinutes(30), new JavaObjects(List.of(), null));

  private static KvClient kv;
  private static KvReactiveSessionRepository sessions;

  @BeforeAll
  static void start(KvClient client) {
    kv = client;
    sessions = new KvReactiveSessionRepository(client, FORMAT);
  }

  private static String logIn(String user) {
    KvSession session = sessions.createSession().block();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, user);
    save(session);
    return session.getId();
  }

  private static KvSession find(String id) {
    return sessions.findById(id).block();
  }

  private static void save(KvSession session) {
    sessions.save(session).block();
  }

  @Test
  void concurrentReactiveAndServletRequestsKeepEachOthersChanges() {
    KvSessionRepository servlet = new KvSessionRepository(kv, FORMAT);
    String id = logIn("anna");
    KvSession one = servlet.findById(id);
    KvSession two = find(id);
    one.setAttribute("cart", "pears");
    two.setAttribute("colour", "blue");
    servlet.save(one);
    save(two);
    assertThat(servlet.findById(id).getAttributeNames()).contains("cart", "colour");
  }

  @Test
  void aChangeToAnObjectInAWebSessionIsSaved() {
    var store = new SpringSessionWebSessionStore<>(sessions);
    WebSession created = store.createWebSession().block();
    created.getAttributes().put("cart", new ArrayList<String>());
    created.save().block();
    for (String item : List.of("tea", "milk")) {
      WebSession session = store.retrieveSession(created.getId()).block();
      session.<List<String>>getRequiredAttribute("cart").add(item);
      session.save().block();
    }
    assertThat(find(created.getId()).<List<String>>getAttribute("cart"))
        .containsExactly("tea", "milk");
  }

  @Test
  void aLateRequestDoesNotReviveADeletedSession() {
    String id = logIn("bert");
    KvSession late = find(id);
    sessions.deleteById(id).block();
    late.setAttribute("cart", "pears");
    save(late);
    assertThat(find(id)).isNull();
    assertThat(kv.count(KeyRange.prefix(FORMAT.indexPrefix("bert")))).isZero();
  }

  @Test
  void aSessionIsFoundByItsUserAfterItsIdHasChanged() {
    String id = logIn("carl");
    KvSession session = find(id);
    String changed = session.changeSessionId();
    save(session);
    assertThat(find(id)).isNull();
    assertThat(sessions.findByPrincipalName("carl").block()).containsOnlyKeys(changed);
  }

  @Test
  void aReadOnlyRequestRenewsTheSessionAndAddsAMissingIndexKey() {
    String id = logIn("dora");
    kv.expire(FORMAT.key(id), Expiry.after(Duration.ofMinutes(10)));
    kv.deleteRange(KeyRange.prefix(FORMAT.indexPrefix("dora")));
    KvSession session = find(id);
    session.setLastAccessedTime(Instant.now());
    save(session);
    assertThat(kv.get(FORMAT.key(id)).expiresAfter().orElseThrow())
        .isGreaterThan(Duration.ofMinutes(20));
    assertThat(sessions.findByPrincipalName("dora").block()).containsOnlyKeys(id);
  }

  @Test
  void aChangeDuringAWriteIsSavedByTheNextWrite() {
    KvSession session = FORMAT.create();
    SessionFormat.Write write = FORMAT.write(session);
    var inFlight = kv.async().commit(write.transaction());
    session.setAttribute("cart", "pears");
    assertThat(write.complete(inFlight.join())).isTrue();
    save(session);
    assertThat(find(session.getId()).getAttributeNames()).containsExactly("cart");
  }

  @Test
  void anOversizedCookieMatchesNoSession() {
    assertThat(find("x".repeat(5_000))).isNull();
    sessions.deleteById("x".repeat(5_000)).block();
  }

  @Test
  void aSaveAfterConcurrentSavesAndAnIdChangeIsStored() {
    var store = new SpringSessionWebSessionStore<>(sessions);
    for (int i = 0; i < 30; i++) {
      WebSession session = store.createWebSession().block();
      session.getAttributes().put("role", "admin");
      String first = session.getId();
      Mono.when(session.save(), session.changeSessionId(), session.save()).block();
      session.getAttributes().remove("role");
      session.getAttributes().put("cart", "apples");
      session.save().block();

      assertThat(find(session.getId()).getAttributeNames()).containsExactly("cart");
      assertThat(find(first)).isNull();
    }
  }

  @Test
  void savesWithDifferentIdsInFlightLeaveOnlyTheLastId() {
    KvSession session = find(logIn("emma"));
    List<Mono<Void>> saves = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      session.changeSessionId();
      saves.add(Mono.fromFuture(sessions.save(session).toFuture()));
    }
    Mono.when(saves).block();

    assertThat(sessions.findByPrincipalName("emma").block()).containsOnlyKeys(session.getId());
  }

  @Test
  void aDeletionFollowsTheSavesBeforeItEvenIfTheyChangeTheId() {
    String id = logIn("finn");
    KvSession session = find(id);
    session.setAttribute("cart", "pears");
    var first = sessions.save(session).toFuture();
    String changed = session.changeSessionId();
    var second = sessions.save(session).toFuture();

    sessions.deleteById(changed).block();
    first.join();
    second.join();

    assertThat(kv.get(FORMAT.key(id)).found()).isFalse();
    assertThat(kv.get(FORMAT.key(changed)).found()).isFalse();
  }

  @Test
  void aSaveAfterACancelledIdChangeIsStored() {
    KvSession session = find(logIn("gina"));
    String changed = session.changeSessionId();
    sessions.save(session).subscribe().dispose();
    session.setAttribute("cart", "pears");
    save(session);

    assertThat(find(changed).getAttributeNames()).contains("cart");
  }

  @Test
  void aSaveAfterAnIdChangeWhoseResponseWasLostIsStored() {
    KvSessionRepository servlet = new KvSessionRepository(kv, FORMAT);
    for (Consumer<KvSession> save :
        List.<Consumer<KvSession>>of(servlet::save, each -> save(each))) {
      KvSession session = find(logIn("hugo"));
      String changed = session.changeSessionId();
      assertThat(kv.commit(FORMAT.write(session).transaction()).applied()).isTrue();
      session.setAttribute("cart", "pears");
      save.accept(session);

      assertThat(find(changed).getAttributeNames()).contains("cart");
    }
  }
}
