package io.ratiskv.spring;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.session.Session;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

@Slow
@ExtendWith(KvClusterExtension.class)
class SessionEventsTest {
  private static KvClient kv;

  @AutoClose private final LogLines log = new LogLines();
  private final BlockingQueue<AbstractSessionEvent> published = new LinkedBlockingQueue<>();
  private final SessionFormat format =
      new SessionFormat(
          UUID.randomUUID() + "/", Duration.ofMinutes(30), new JavaObjects(List.of(), null));

  private volatile Runnable listener = () -> {};
  private KvSessionRepository sessions;
  private SessionEvents events;

  @BeforeAll
  static void connect(KvClient client) {
    kv = client;
  }

  @BeforeEach
  void start() {
    sessions = new KvSessionRepository(kv, format);
    events =
        new SessionEvents(
            kv,
            format,
            event -> {
              published.add((AbstractSessionEvent) event);
              listener.run();
            });
    events.start();
    awaitEvents();
  }

  /** Waits until the watch delivers events, and discards all events so far. */
  private void awaitEvents() {
    published.clear();
    await()
        .atMost(1, MINUTES)
        .pollDelay(Duration.ZERO)
        .until(() -> logIn() != null && !published.isEmpty());
    String last = logIn().getId();
    await()
        .atMost(1, MINUTES)
        .until(() -> published.stream().anyMatch(event -> event.getSessionId().equals(last)));
    published.clear();
  }

  @AfterEach
  void stop() {
    events.stop();
  }

  private KvSession logIn() {
    KvSession session = sessions.createSession();
    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, "anna");
    sessions.save(session);
    return session;
  }

  private Session next(Class<?> type, String id) throws InterruptedException {
    AbstractSessionEvent event = published.poll(1, MINUTES);
    assertThat(event).isInstanceOf(type);
    assertThat(event.getSessionId()).isEqualTo(id);
    return event.getSession();
  }

  private KvSession letExpire() throws InterruptedException {
    KvSession session = logIn();
    next(SessionCreatedEvent.class, session.getId());
    session.setMaxInactiveInterval(Duration.ofMillis(50));
    sessions.save(session);
    // A request that finds the session timed out must not turn the expiry event into a deletion.
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> sessions.findById(session.getId()) == null);
    return session;
  }

  @Test
  void sessionCreationAndLogoutPublishEventsButUpdatesDoNot() throws Exception {
    KvSession session = logIn();
    next(SessionCreatedEvent.class, session.getId());

    session.setAttribute("cart", "pears");
    sessions.save(session);
    String id = session.changeSessionId();
    sessions.save(session);

    sessions.deleteById(id);
    assertThat(next(SessionDeletedEvent.class, id).<String>getAttribute("cart")).isEqualTo("pears");
    next(SessionCreatedEvent.class, logIn().getId());
  }

  @Test
  void anIdleSessionExpires() throws Exception {
    Session expired = next(SessionExpiredEvent.class, letExpire().getId());
    assertThat(expired.<String>getAttribute(PRINCIPAL_NAME_INDEX_NAME)).isEqualTo("anna");
  }

  @Test
  void neitherAnUnreadableSessionNorAFailingListenerLosesAnEvent() throws Exception {
    listener =
        () -> {
          throw new IllegalStateException("a broken listener");
        };
    kv.put(format.key("garbled"), "not a session");
    sessions.deleteById("garbled");
    next(SessionCreatedEvent.class, "garbled");
    next(SessionDeletedEvent.class, "garbled");
  }

  @Test
  @Slow
  void anInstanceThatFallsBehindStillPublishesTheLogoutsAndLoginsThatItMissed() throws Exception {
    String older = logIn().getId();
    events.stop();
    start();
    CompletableFuture<Void> released = new CompletableFuture<>();
    listener = released::join;
    KvSession session = logIn();
    String newer;
    try {
      next(SessionCreatedEvent.class, session.getId());
      for (int i = 0; i < 90; i++) {
        session.setAttribute("upload", new byte[900_000]);
        sessions.save(session);
      }
      sessions.deleteById(older);
      newer = logIn().getId();
    } finally {
      released.complete(null);
    }
    next(SessionDeletedEvent.class, older);
    assertThat(next(SessionCreatedEvent.class, newer).getAttributeNames()).isNotEmpty();
    assertThat(log.lines()).anyMatch(line -> line.startsWith("WARN Session events are delayed"));
    sessions.deleteById(session.getId());
    next(SessionDeletedEvent.class, session.getId());
  }
}
