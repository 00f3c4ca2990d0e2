package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.internal.KeyText;
import io.ratiskv.recipes.KvReentrantLock;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Provides Spring Integration's locks, each a {@link KvReentrantLock}. The number of lock names is
 * unbounded, so a lock stays in memory only while a thread holds it or waits for it.
 */
final class KvLockRegistry implements LockRegistry<Lock> {
  private static final Duration TTL = Duration.ofSeconds(10);

  /** Reserves space in a key for the suffix that a lock appends to its name. */
  private static final String LOCK_SUFFIX = "#".repeat(128);

  private final KvClient kv;
  private final String prefix;
  private final Map<String, Use> uses = new ConcurrentHashMap<>();

  KvLockRegistry(KvClient kv, String prefix) {
    this.kv = kv;
    this.prefix = prefix;
  }

  /** The reference-counted state of a lock that threads hold or wait for. */
  private static final class Use {
    final KvReentrantLock lock;

    /** The number of holds plus waiting threads. Guarded by the lock of the map entry. */
    int count;

    /** Null while no thread of this process holds the lock. Changed only by the holder. */
    volatile @Nullable Thread holder;

    int holds;

    Use(KvReentrantLock lock) {
      this.lock = lock;
    }

    /**
     * Returns whether the holder thread has exited. Spring's leader initiator exits without
     * unlocking a lock that it has lost.
     */
    boolean isAbandoned() {
      Thread thread = holder;
      return thread != null && !thread.isAlive();
    }
  }

  @FunctionalInterface
  private interface Attempt<E extends Exception> {
    boolean locks(KvReentrantLock lock) throws E;
  }

  @Override
  public Lock obtain(Object key) {
    String name = URLEncoder.encode(key.toString(), StandardCharsets.UTF_8);
    return new NamedLock(prefix + StoreKeys.fit(prefix + LOCK_SUFFIX, name));
  }

  private Use retain(String name, @Nullable Use known) {
    Use use =
        known == null || known.isAbandoned() ? new Use(new KvReentrantLock(kv, name, TTL)) : known;
    use.count++;
    return use;
  }

  @SuppressWarnings("ReferenceEquality") // An abandoned entry may have been replaced.
  private void release(String name, Use use) {
    uses.computeIfPresent(name, (same, known) -> known == use && --use.count == 0 ? null : known);
  }

  private final class NamedLock implements Lock {
    private final String name;

    NamedLock(String name) {
      this.name = name;
    }

    private <E extends Exception> boolean attempt(Attempt<E> attempt) throws E {
      Use use = uses.compute(name, KvLockRegistry.this::retain);
      boolean locked = false;
      try {
        locked = attempt.locks(use.lock);
        return locked;
      } finally {
        if (locked) {
          use.holds++;
          use.holder = Thread.currentThread();
        } else {
          release(name, use);
        }
      }
    }

    @Override
    public void lock() {
      attempt(lock -> {
        lock.lock();
        return true;
      });
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      attempt(lock -> {
        lock.lockInterruptibly();
        return true;
      });
    }

    @Override
    public boolean tryLock() {
      return attempt(KvReentrantLock::tryLock);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
      return attempt(lock -> lock.tryLock(time, unit));
    }

    @Override
    public void unlock() {
      Use use = uses.get(name);
      if (use == null || use.holder != Thread.currentThread()) {
        throw new IllegalMonitorStateException(
            "the current thread does not hold the lock " + KeyText.of(name));
      }
      if (--use.holds == 0) {
        use.holder = null;
      }
      try {
        use.lock.unlock();
      } finally {
        release(name, use);
      }
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("distributed locks do not support conditions");
    }
  }
}
