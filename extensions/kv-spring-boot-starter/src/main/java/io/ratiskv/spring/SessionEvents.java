package io.ratiskv.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.KeyText;
import io.ratiskv.internal.MustStartInTime;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.session.MapSession;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/**
 * Publishes the creation, deletion and expiry of every instance's web sessions, one at a time and
 * in order. The events derive from a watch of the sessions' keys, so they include the sessions of
 * instances with an earlier release, and no session is kept in memory. Thread-safe.
 */
final class SessionEvents implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(SessionEvents.class);

  /** How long startup waits for the watch, so that the first sessions produce events too. */
  private static final Duration START_WAIT = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final AsyncKvClient kv;
  private final SessionFormat format;
  private final ApplicationEventPublisher events;

  /** Guarded by this object. */
  private @Nullable Thread follower;

  /** Whether a warning about missed events was logged and the watch has not recovered yet. */
  private volatile boolean isMissingEvents;

  SessionEvents(AsyncKvClient kv, SessionFormat format, ApplicationEventPublisher events) {
    this.kv = kv;
    this.format = format;
    this.events = events;
  }

  @Override
  public synchronized void start() {
    CountDownLatch responded = new CountDownLatch(1);
    follower = new Thread(() -> follow(responded), "kv-session-events");
    follower.setDaemon(true);
    follower.start();
    try {
      boolean unused = responded.await(START_WAIT.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized void stop() {
    if (follower != null) {
      follower.interrupt();
      follower = null;
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return follower != null;
  }

  /** Starts before the web server, and stops after it. */
  @Override
  public int getPhase() {
    return 0;
  }

  /** Keeps a watch open until the thread is interrupted or the client is closed. */
  private void follow(CountDownLatch responded) {
    try {
      while (true) {
        Listener listener = new Listener(responded);
        KvException why = watchUntilEnd(listener);
        if (why instanceof ClientClosedException) {
          return;
        }
        if (!isMissingEvents) {
          isMissingEvents = true;
          LOG.warn(
              "This instance misses session events until it watches {} again: {}",
              KeyText.of(format.prefix()),
              why.getMessage());
        }
        if (!listener.hasStarted) {
          Thread.sleep(RETRY_DELAY.toMillis());
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("Session events have stopped");
    }
  }

  private KvException watchUntilEnd(Listener listener) throws InterruptedException {
    Watch watch = kv.watchChangesWithPrevious(KeyRange.prefix(format.prefix()), "", listener);
    try (watch) {
      return listener.end.take();
    }
  }

  private final class Listener implements BackgroundWatchListener, MustStartInTime {
    private final CountDownLatch responded;
    private final BlockingQueue<KvException> end = new ArrayBlockingQueue<>(1);
    private volatile boolean hasStarted;

    Listener(CountDownLatch responded) {
      this.responded = responded;
    }

    @Override
    public void state(List<Entry> none) {}

    @Override
    public void changed(List<Change> changes) {
      changes.stream()
          .filter(change -> change.deleted() || !change.previous().found())
          .filter(change -> format.isPossibleId(id(change)))
          .collect(groupingBy(Change::version, TreeMap::new, toList()))
          .values()
          .stream()
          .filter(transaction -> !replacesSession(transaction))
          .flatMap(List::stream)
          .forEach(SessionEvents.this::publish);
    }

    @Override
    public void reached(long version) {
      hasStarted = true;
      responded.countDown();
      if (isMissingEvents) {
        isMissingEvents = false;
        LOG.info("This instance receives session events again");
      }
    }

    @Override
    public void ended(KvException why) {
      responded.countDown();
      end.add(why);
    }
  }

  /**
   * Returns whether a transaction replaces a session rather than creating or deleting one. A
   * deletion paired with a creation is an id change, or any write by release 0.2.0.
   */
  private static boolean replacesSession(List<Change> transaction) {
    return transaction.size() == 2 && transaction.get(0).deleted() != transaction.get(1).deleted();
  }

  private String id(Change change) {
    return change.keyAsString().substring(format.prefix().length());
  }

  private void publish(Change change) {
    MapSession stored =
        format.decode(change.deleted() ? change.previous().value() : change.value());
    // If the session is unreadable, its id is enough for listeners to close its WebSockets.
    MapSession session = stored == null ? new MapSession(id(change)) : stored;
    AbstractSessionEvent event;
    if (!change.deleted()) {
      event = new SessionCreatedEvent(this, session);
    } else if (change.expired()) {
      event = new SessionExpiredEvent(this, session);
    } else {
      event = new SessionDeletedEvent(this, session);
    }
    try {
      events.publishEvent(event);
    } catch (Throwable e) {
      LOG.error("A listener for {} failed", event.getClass().getSimpleName(), e);
    }
  }
}
