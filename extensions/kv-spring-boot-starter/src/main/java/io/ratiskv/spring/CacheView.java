package io.ratiskv.spring;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/**
 * An annotation's view of a {@link KvCache}, which recognizes a load: a miss as its first call, and
 * a put of the same key as its second. That put is dropped if the key was evicted or written in the
 * meantime. Spring obtains a view for each annotation and invocation, so the two calls may come
 * from different threads, and a {@code @CachePut} is never taken for a load. Thread-safe.
 */
final class CacheView extends AbstractValueAdaptingCache {
  private sealed interface State {}

  private enum Phase implements State {
    UNUSED,
    FIRST_READ,
    USED
  }

  private record Loading(Object key, CacheEntries.Lookup start) implements State {}

  private final KvCache cache;
  private final AtomicReference<State> state = new AtomicReference<>(Phase.UNUSED);

  CacheView(KvCache cache) {
    super(true);
    this.cache = cache;
  }

  @Override
  protected @Nullable Object lookup(Object key) {
    if (!state.compareAndSet(Phase.UNUSED, Phase.FIRST_READ)) {
      return use().lookup(key);
    }
    CacheEntries.Lookup start = cache.lookupForLoad(key);
    // After a concurrent call, the view is shared, and the next put may be another caller's.
    state.compareAndSet(
        Phase.FIRST_READ, start.value() == null ? new Loading(key, start) : Phase.USED);
    return start.value();
  }

  @Override
  public CompletableFuture<?> retrieve(Object key) {
    return cache.<@Nullable ValueWrapper>inBackground(() -> get(key));
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    if (state.getAndSet(Phase.USED) instanceof Loading load && load.key().equals(key)) {
      cache.endLoad(key, value, load.start());
    } else {
      cache.put(key, value);
    }
  }

  /** Returns the cache for a call that is not part of a load. */
  private KvCache use() {
    state.set(Phase.USED);
    return cache;
  }

  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    return use().get(key, loader);
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return use().retrieve(key, loader);
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    return use().putIfAbsent(key, value);
  }

  @Override
  public void evict(Object key) {
    use().evict(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return use().evictIfPresent(key);
  }

  @Override
  public void clear() {
    use().clear();
  }

  @Override
  public boolean invalidate() {
    return use().invalidate();
  }

  @Override
  public String getName() {
    return cache.getName();
  }

  @Override
  public Object getNativeCache() {
    return cache.getNativeCache();
  }
}
