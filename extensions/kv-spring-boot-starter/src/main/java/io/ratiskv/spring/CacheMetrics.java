package io.ratiskv.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.ratiskv.spring.KvCache.Event;
import java.util.concurrent.atomic.LongAdder;

/** Publishes the cache metrics, using Spring Boot's names and tags where it defines them. */
record CacheMetrics(MeterRegistry registry) {
  void bind(KvCacheManager manager) {
    CacheBudget budget = manager.budget();
    Gauge.builder("ratiskv.cache.used", budget, CacheBudget::usedBytes)
        .description("Upper bound for the size of all caches in the cluster")
        .baseUnit("bytes")
        .register(registry);
    Gauge.builder("ratiskv.cache.budget", budget, CacheBudget::limitBytes)
        .description("Size limit of all caches in the cluster")
        .baseUnit("bytes")
        .register(registry);
    FunctionCounter.builder("ratiskv.cache.evictions", budget, CacheBudget::evictions)
        .description("Keys that this instance evicted to stay within the budget")
        .register(registry);
    manager.onCreation(this::bind);
  }

  private void bind(KvCache cache) {
    counter(cache, Event.HIT, "cache.gets", "result", "hit");
    counter(cache, Event.MISS, "cache.gets", "result", "miss");
    counter(cache, Event.PUT, "cache.puts");
    counter(cache, Event.REMOVAL, "cache.removals");
    counter(cache, Event.SKIPPED_FULL, "ratiskv.cache.skipped", "reason", "full");
    counter(cache, Event.SKIPPED_TOO_LARGE, "ratiskv.cache.skipped", "reason", "too-large");
    counter(
        cache,
        Event.SKIPPED_NOT_SERIALIZABLE,
        "ratiskv.cache.skipped",
        "reason",
        "not-serializable");
  }

  private void counter(KvCache cache, Event event, String name, String... tags) {
    String cacheName = cache.getName();
    FunctionCounter.builder(name, cache.count(event), LongAdder::sum)
        .tags(Tags.of(tags).and("cache", cacheName, "name", cacheName))
        .tag("cache.manager", "cacheManager")
        .register(registry);
  }
}
