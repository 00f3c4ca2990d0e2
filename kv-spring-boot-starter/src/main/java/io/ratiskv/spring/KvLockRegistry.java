package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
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
 * Spring Integration's locks, each a {@link KvReentrantLock}. There may be any number of them, so
 * only those are in memory that threads hold or wait for.
 */
final class KvLockRegistry implements LockRegistry {
  private static final Duration TTL = Duration.ofSeconds(10);

  /** Stands for what a lock appends to its name in its keys. */
  private static final String LOCK_SUFFIX = "#".repeat(128);

  private final KvClient kv;
  private final String prefix;
  private final Map<String, Use> uses = new ConcurrentHashMap<>();

  KvLockRegistry(KvClient kv, String prefix) {
    this.kv = kv;
    this.prefix = prefix;
  }

  /**
   * @param count how often threads hold the lock or wait for it
   */
  private record Use(KvReentrantLock lock, int count) {}

  @FunctionalInterface
  private interface Attempt<E extends Exception> {
    boolean locks(KvReentrantLock lock) throws E;
  }

  @Override
  public Lock obtain(Object key) {
    String name = URLEncoder.encode(key.toString(), StandardCharsets.UTF_8);
    return new NamedLock(prefix + StoreKeys.fit(prefix + LOCK_SUFFIX, name));
  }

  private Use begin(String name, @Nullable Use use) {
    return use == null
        ? new Use(new KvReentrantLock(kv, name, TTL), 1)
        : new Use(use.lock, use.count + 1);
  }

  private static @Nullable Use end(String name, Use use) {
    return use.count == 1 ? null : new Use(use.lock, use.count - 1);
  }

  private final class NamedLock implements Lock {
    private final String name;

    NamedLock(String name) {
      this.name = name;
    }

    private <E extends Exception> boolean attempt(Attempt<E> attempt) throws E {
      boolean locked = false;
      try {
        locked = attempt.locks(uses.compute(name, KvLockRegistry.this::begin).lock);
        return locked;
      } finally {
        if (!locked) {
          uses.computeIfPresent(name, KvLockRegistry::end);
        }
      }
    }

    @Override
    public void lock() {
      attempt(
          lock -> {
            lock.lock();
            return true;
          });
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
      boolean unused = tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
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
      if (use == null) {
        throw new IllegalMonitorStateException("the current thread does not hold the lock " + name);
      }
      use.lock.unlock();
      uses.computeIfPresent(name, KvLockRegistry::end);
    }

    @Override
    public Condition newCondition() {
      throw new UnsupportedOperationException("distributed locks do not support conditions");
    }
  }
}
