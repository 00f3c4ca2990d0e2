package io.ratiskv.spring;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.KeyText;
import io.ratiskv.internal.MustStartInTime;
import io.ratiskv.spring.KnownSessions.Event;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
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
 * in order. The events derive from a watch of the sessions' keys. Each time that watch starts, a
 * scan of the keys finds the events that it has missed. Thread-safe.
 */
final class SessionEvents implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(SessionEvents.class);

  /** How long startup waits for the watch, so that the first sessions produce events too. */
  private static final Duration START_WAIT = Duration.ofSeconds(2);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final KvClient kv;
  private final SessionFormat format;
  private final ApplicationEventPublisher events;

  /** Guarded by this object. */
  private @Nullable Thread follower;

  /** Whether a warning about a gap was logged and the watch has not recovered yet. */
  private volatile boolean isInterrupted;

  SessionEvents(KvClient kv, SessionFormat format, ApplicationEventPublisher events) {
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
      var _ = responded.await(START_WAIT.toMillis(), MILLISECONDS);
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
    KnownSessions known = new KnownSessions();
    try {
      while (true) {
        Listener listener = new Listener(responded, known);
        KvException why = watchUntilEnd(listener);
        if (why instanceof ClientClosedException) {
          return;
        }
        if (!isInterrupted) {
          isInterrupted = true;
          LOG.warn(
              "Session events are delayed until this instance watches {} again: {}",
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
    } finally {
      listener.isClosed = true;
    }
  }

  private final class Listener implements BackgroundWatchListener, MustStartInTime {
    private final CountDownLatch responded;
    private final BlockingQueue<KvException> end = new ArrayBlockingQueue<>(1);
    private volatile boolean hasStarted;
    private volatile boolean isClosed;

    /** Passes from listener to listener, of which only one runs at a time. */
    private final KnownSessions known;

    Listener(CountDownLatch responded, KnownSessions known) {
      this.responded = responded;
      this.known = known;
    }

    @Override
    public void state(List<Entry> none) {}

    @Override
    public void changed(List<Change> changes) {
      changes.stream()
          .filter(change -> change.deleted() || !change.previous().found())
          .filter(change -> format.isPossibleId(id(change.keyAsString())))
          .collect(groupingBy(Change::version, TreeMap::new, toList()))
          .values()
          .forEach(this::applied);
    }

    private void applied(List<Change> transaction) {
      for (Change change : transaction) {
        boolean isNew = known.record(new Event(id(change.keyAsString()), change.deleted()));
        if (isNew && !changesId(transaction)) {
          publish(change);
        }
      }
    }

    private void catchUp() {
      for (Event missed : known.compare(storedIds())) {
        if (isClosed) {
          return;
        }
        String id = missed.id();
        publish(
            missed.isEnd()
                ? new SessionDeletedEvent(SessionEvents.this, new MapSession(id))
                : new SessionCreatedEvent(SessionEvents.this, read(id)));
        known.recovered(missed);
      }
    }

    @Override
    public void reached(long version) {
      responded.countDown();
      if (!hasStarted) {
        catchUp();
        hasStarted = true;
      }
      if (isInterrupted) {
        isInterrupted = false;
        LOG.info("This instance receives session events again");
      }
    }

    @Override
    public void ended(KvException why) {
      responded.countDown();
      end.add(why);
    }
  }

  /** Returns whether a transaction pairs a deletion with a creation, which is an id change. */
  private static boolean changesId(List<Change> transaction) {
    return transaction.size() == 2 && transaction.get(0).deleted() != transaction.get(1).deleted();
  }

  private String id(String key) {
    return key.substring(format.prefix().length());
  }

  private Set<String> storedIds() {
    try (Stream<Entry> keys = kv.scan(Scan.of(KeyRange.prefix(format.prefix())).keysOnly())) {
      return keys.map(key -> id(key.keyAsString())).filter(format::isPossibleId).collect(toSet());
    }
  }

  private MapSession read(String id) {
    GetResult found = kv.get(format.key(id));
    return found.found() ? decode(id, found.value()) : new MapSession(id);
  }

  private MapSession decode(String id, byte[] value) {
    MapSession stored = format.decode(value);
    // If the session is unreadable, its id is enough for listeners to close its WebSockets.
    return stored == null ? new MapSession(id) : stored;
  }

  private void publish(Change change) {
    byte[] value = change.deleted() ? change.previous().value() : change.value();
    MapSession session = decode(id(change.keyAsString()), value);
    if (!change.deleted()) {
      publish(new SessionCreatedEvent(this, session));
    } else if (change.expired()) {
      publish(new SessionExpiredEvent(this, session));
    } else {
      publish(new SessionDeletedEvent(this, session));
    }
  }

  private void publish(AbstractSessionEvent event) {
    try {
      events.publishEvent(event);
    } catch (Throwable e) {
      LOG.error("A listener for {} failed", event.getClass().getSimpleName(), e);
    }
  }
}
