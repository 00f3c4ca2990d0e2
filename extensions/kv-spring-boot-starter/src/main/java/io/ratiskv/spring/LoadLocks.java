package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.client.OverloadedException;
import io.ratiskv.recipes.KvLock;
import java.time.Duration;

/**
 * The cluster-wide locks of {@code @Cacheable(sync = true)}. They only avoid duplicate work, so a
 * caller that cannot get one loads the value anyway.
 */
record LoadLocks(KvClient kv, String prefix) {
  /** How soon another instance takes over a load if the loading instance dies. */
  private static final Duration TTL = Duration.ofSeconds(10);

  /** The longest wait for a lock. It also breaks deadlocks between loaders. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /** Waits for a cache key's lock, and returns a release action that any thread may run. */
  Runnable acquire(String cache, Object key) {
    String name = prefix + StoreKeys.digest(cache + "/" + key);
    try {
      return new KvLock(kv, name, TTL)
          .tryAcquire(MAX_WAIT)
          .<Runnable>map(held -> held::close)
          .orElse(() -> {});
    } catch (LimitExceededException | OverloadedException e) {
      return () -> {};
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return () -> {};
    }
  }
}
