package io.ratiskv.recipes;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.MustStartInTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one client that are acquiring the same lock or semaphore. They share one watch,
 * because opening a watch costs more than a lock handover. Their {@linkplain Places queue keys}
 * share the first half of the UUID, so that the watch receives no events for other clients' keys.
 *
 * <p>An instance and its watch exist only while a thread is acquiring. Thread-safe.
 */
final class LocalWaiters {
  private record Id(KvClient kv, String prefix, int permits) {}

  private static final Map<Id, LocalWaiters> ACTIVE = new ConcurrentHashMap<>();

  private final Id id;
  private final Places places;

  /** The common prefix of these waiters' keys. */
  private final String keyPrefix;

  private final Object lock = new Object();

  /** All waiters by key. Guarded by the lock, as is everything below. */
  private final Map<String, Waiter> byKey = new HashMap<>();

  /** The waiters that expect a handover signal, by the version of their queue key. */
  private final NavigableMap<Long, Waiter> byAge = new TreeMap<>();

  /** The shared watch; null until a waiter needs it, and after it has failed. */
  private @Nullable Changes changes;

  private LocalWaiters(Id id, Places places) {
    this.id = id;
    this.places = places;
    this.keyPrefix = places.newKeyPrefix();
  }

  /** Registers a waiter. Its queue key must be written afterwards, so that no signal is missed. */
  static Waiter enter(KvClient kv, Places places, int permits) {
    Id id = new Id(kv, places.prefix(), permits);
    while (true) {
      LocalWaiters waiters = ACTIVE.computeIfAbsent(id, absent -> new LocalWaiters(id, places));
      synchronized (waiters.lock) {
        // The last waiter may have left in the meantime.
        if (ACTIVE.get(id) == waiters) {
          return waiters.add();
        }
      }
    }
  }

  private Waiter add() {
    Waiter waiter = new Waiter(places.newKey(keyPrefix));
    byKey.put(waiter.key, waiter);
    return waiter;
  }

  /** Replaces the watch. The old one is ignored from now on. */
  private void watch(@Nullable TransactionResult after) {
    Changes old = changes;
    changes = after == null ? null : new Changes(after);
    if (old != null) {
      old.watch.close();
    }
  }

  /** One thread's attempt to acquire the lock or a permit. */
  final class Waiter implements AutoCloseable {
    private final String key;
    private final Semaphore wakeUps = new Semaphore(0);

    /** The version of the waiter's queue key; 0 until it expects a handover signal. */
    private long token;

    /** The version at which the waiter last checked its position in the queue. */
    private long checkedVersion;

    private long changedVersion;
    private boolean isSignaled;
    private boolean hasLostWatch;

    private Waiter(String key) {
      this.key = key;
    }

    /** Returns the waiter's key in the lock queue. */
    String key() {
      return key;
    }

    /** Ensures that the watch reports every change after the given check of the queue position. */
    void expectSignal(long placeVersion, TransactionResult check) {
      synchronized (lock) {
        token = placeVersion;
        checkedVersion = check.version();
        hasLostWatch = false;
        byAge.put(token, this);
        if (changes == null || changes.afterVersion > checkedVersion) {
          watch(check);
        }
      }
    }

    boolean isSignaled() {
      synchronized (lock) {
        return isSignaled;
      }
    }

    /** Returns whether the handover was signaled, or the last position check may be stale. */
    boolean hasNews() {
      synchronized (lock) {
        return isSignaled || hasLostWatch || changedVersion > checkedVersion;
      }
    }

    /** Returns whether this is the client's oldest waiter for the lock. */
    boolean isOldest() {
      synchronized (lock) {
        return byAge.lowerKey(token) == null;
      }
    }

    /** Waits for a possible change of this waiter's state; returns false at the deadline. */
    boolean awaitWakeUp(Deadline deadline) throws InterruptedException {
      return wakeUps.tryAcquire(deadline.leftNanos(), TimeUnit.NANOSECONDS);
    }

    void wake() {
      wakeUps.release();
    }

    @Override
    public void close() {
      synchronized (lock) {
        byKey.remove(key);
        if (byAge.remove(token, this) && !byAge.isEmpty()) {
          byAge.firstEntry().getValue().wake();
        }
        if (byKey.isEmpty()) {
          ACTIVE.remove(id, LocalWaiters.this);
          watch(null);
        }
      }
    }
  }

  /** Dispatches the events of one watch to the affected waiters. */
  private final class Changes implements BackgroundWatchListener, MustStartInTime {
    private final long afterVersion;
    private final Watch watch;

    Changes(TransactionResult after) {
      afterVersion = after.version();
      watch = id.kv().watchChanges(KeyRange.prefix(keyPrefix), after.watchPosition(), this);
    }

    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> all) {
      synchronized (lock) {
        for (Change change : all) {
          String key = change.keyAsString();
          boolean isSignal = key.endsWith(TurnQueue.SIGNAL);
          int length = key.length() - (isSignal ? TurnQueue.SIGNAL.length() : 0);
          Waiter waiter = byKey.get(key.substring(0, length));
          if (waiter != null) {
            waiter.isSignaled |= isSignal;
            waiter.changedVersion = Math.max(waiter.changedVersion, change.version());
            if (waiter.hasNews()) {
              waiter.wake();
            }
          }
        }
      }
    }

    @Override
    public void ended(KvException why) {
      synchronized (lock) {
        if (changes == this) {
          changes = null;
          for (Waiter waiter : byAge.values()) {
            waiter.hasLostWatch = true;
            waiter.wake();
          }
        }
      }
    }
  }
}
