package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.io.IOException;
import java.io.Serializable;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.CompositeCacheManager;

@Slow
@ExtendWith(KvClusterExtension.class)
class KvCacheTest {
  private static KvClient kv;

  /** The two managers stand for two instances of one application. */
  private final KvCacheManager here = manager();

  private final Cache cache = here.getCache("products");
  private final KvCacheManager elsewhere = manager();
  private final Cache there = elsewhere.getCache("products");

  record Product(String name, int price) implements Serializable {}

  @BeforeAll
  static void start(KvClient client) {
    kv = client;
  }

  private static KvCacheManager manager() {
    return manager("cache/", StoreUsage.UNKNOWN);
  }

  private static KvCacheManager manager(String prefix, StoreUsage usage) {
    return new KvCacheManager(
        kv,
        prefix,
        name -> name.equals("short") ? Duration.ofMinutes(5) : Duration.ofHours(1),
        null,
        new JavaObjects(List.of("io.ratiskv.spring"), null),
        usage);
  }

  private record Resolver(CacheManager caches) implements CacheResolver {
    @Override
    public Collection<Cache> resolveCaches(CacheOperationInvocationContext<?> context) {
      return List.of(caches.getCache("products"));
    }
  }

  /** Returns the cache as an annotation gets it, here through a proxy and another manager. */
  private Cache resolved() {
    var proxy = (CacheManager) new ProxyFactory(new CompositeCacheManager(here)).getProxy();
    return new Resolver(proxy).resolveCaches(null).iterator().next();
  }

  @AfterEach
  void stop() {
    here.destroy();
    elsewhere.destroy();
  }

  @BeforeEach
  void clear() {
    cache.clear();
  }

  @Test
  void allInstancesShareCachedValuesIncludingNull() {
    cache.put(7, new Product("pears", 3));
    cache.put(8, null);
    assertThat(there.get(7, Product.class)).isEqualTo(new Product("pears", 3));
    assertThat(there.get(8).get()).isNull();
    assertThat(there.get(9)).isNull();
    there.evict(7);
    assertThat(cache.get(7)).isNull();
    there.clear();
    assertThat(cache.get(8)).isNull();
  }

  @Test
  void anEntryHasTheTtlConfiguredForItsCache() {
    cache.put("a", 1);
    here.getCache("short").get("a", () -> 1);
    assertThat(kv.get("cache/products/a").expiresAfter().orElseThrow())
        .isGreaterThan(Duration.ofMinutes(59));
    assertThat(kv.get("cache/short/a").expiresAfter().orElseThrow())
        .isLessThanOrEqualTo(Duration.ofMinutes(5));
  }

  @Test
  void unequalKeysWithTheSameToStringAreNotConfused() {
    cache.put(new SimpleKey("a, b", "c"), "first");
    assertThat(cache.get(new SimpleKey("a", "b, c"))).isNull();
    assertThat(cache.putIfAbsent(new SimpleKey("a", "b, c"), "second")).isNull();
    assertThat(cache.get(new SimpleKey("a", "b, c")).get()).isEqualTo("second");
  }

  enum Size {
    SMALL
  }

  record Filter(Size size, Set<String> tags) implements Serializable {}

  /** A key whose equality depends only on the id, and whose hash codes all collide. */
  record User(int id, String nickname, Size size) implements Serializable {
    @Override
    public boolean equals(Object other) {
      return other instanceof User user && id == user.id;
    }

    @Override
    public int hashCode() {
      return 1;
    }
  }

  static List<Arguments> equalKeysThatPrintDifferently() {
    Set<String> ab = new LinkedHashSet<>(List.of("a", "b"));
    Set<String> ba = new LinkedHashSet<>(List.of("b", "a"));
    return List.of(
        Arguments.of(ab, ba),
        Arguments.of(new SimpleKey(1, ab), new SimpleKey(1, ba)),
        Arguments.of(new Filter(Size.SMALL, ab), new Filter(Size.SMALL, ba)),
        Arguments.of(new User(1, "anna", Size.SMALL), new User(1, "ann", Size.SMALL)),
        Arguments.of(URI.create("http://HOST/"), URI.create("http://host/")));
  }

  @ParameterizedTest
  @MethodSource("equalKeysThatPrintDifferently")
  void equalKeysShareAnEntryEvenIfTheirToStringDiffers(Object one, Object other) {
    cache.put(one, "old");
    assertThat(there.get(other, String.class)).isEqualTo("old");
    there.put(other, "new");
    assertThat(cache.get(one, String.class)).isEqualTo("new");
    assertThat(cache.evictIfPresent(one)).isTrue();
    assertThat(there.get(other)).isNull();
  }

  @Test
  void unequalKeysWithTheSameHashCodeAreBothCached() {
    cache.put(new User(1, "anna", Size.SMALL), 1);
    cache.put(new User(2, "ben", Size.SMALL), 2);
    cache.evict(new User(3, "cleo", Size.SMALL));
    assertThat(cache.get(new User(1, "anna", Size.SMALL), Integer.class)).isEqualTo(1);
    assertThat(cache.get(new User(2, "ben", Size.SMALL), Integer.class)).isEqualTo(2);
  }

  static List<Arguments> keysThatAreChangedDuringALoad() {
    List<Arguments> keys = new ArrayList<>(equalKeysThatPrintDifferently());
    keys.add(Arguments.of("pears", "pears"));
    return keys;
  }

  @ParameterizedTest
  @MethodSource("keysThatAreChangedDuringALoad")
  void anEvictionOrPutDuringAnyLoadWins(Object key, Object equal) {
    // A neighbour in the index of some keys.
    cache.put(new User(2, "ben", Size.SMALL), 2);
    assertLoadIsOverruled(key, () -> there.evict(equal), null);
    assertLoadIsOverruled(key, () -> there.put(equal, "new"), "new");
    assertLoadIsOverruled(key, () -> there.putIfAbsent(equal, "new"), "new");
    assertLoadIsOverruled(key, () -> there.put(equal, new Object()), null);
    assertLoadIsOverruled(key, there::clear, null);
    assertLoadIsOverruled(key, () -> assertThat(there.get(equal)).isNull(), "old");
  }

  private void assertLoadIsOverruled(Object key, Runnable meanwhile, String expected) {
    Supplier<String> load =
        () -> {
          meanwhile.run();
          return "old";
        };
    assertThat(cache.get(key, load::get)).isEqualTo("old");
    assertThat(there.get(key, String.class)).isEqualTo(expected);
    cache.evict(key);
    assertThat(cache.retrieve(key, () -> CompletableFuture.supplyAsync(load)).join())
        .isEqualTo("old");
    assertThat(there.get(key, String.class)).isEqualTo(expected);
    cache.evict(key);
    Cache plain = resolved();
    assertThat(plain.get(key)).isNull();
    plain.put(key, load.get());
    assertThat(there.get(key, String.class)).isEqualTo(expected);
    cache.evict(key);
  }

  @EnableCaching
  static class Caching {}

  static class Prices {
    @Cacheable(cacheNames = "products", key = "#item", unless = "#result == null")
    public String price(String item, Supplier<String> load) {
      return load.get();
    }

    @Cacheable(cacheNames = "products", key = "#item")
    public CompletableFuture<String> priceLater(String item, Supplier<String> load) {
      return CompletableFuture.supplyAsync(load);
    }

    @CachePut(cacheNames = "products", key = "#item")
    public String change(String item, String price) {
      return price;
    }
  }

  @Test
  void springsAnnotationsTellALateLoadFromAPut() {
    new ApplicationContextRunner()
        .withUserConfiguration(Caching.class, Prices.class)
        .withBean(CacheManager.class, KvCacheTest::manager)
        .run(context -> {
          Prices prices = context.getBean(Prices.class);
          assertThat(prices.price("a", () -> prices.change("a", "new") + "?")).isEqualTo("new?");
          assertThat(prices.price("a", () -> "again")).isEqualTo("new");
          assertThat(prices.priceLater("b", () -> prices.change("b", "new") + "?").join())
              .isEqualTo("new?");
          assertThat(prices.priceLater("b", () -> "again").join()).isEqualTo("new");

          assertThat(prices.price("c", () -> null)).isNull();
          there.put("c", "theirs");
          prices.change("c", "ours");
          assertThat(there.get("c", String.class)).isEqualTo("ours");
        });
  }

  @Test
  void aDirectMissWritesNothingAndThePutAfterItOverwritesALoadedValue() {
    Cache direct = here.getCache("products");
    assertThat(direct.get("a")).isNull();
    assertThat(kv.get("cache/products/a").found()).isFalse();
    direct.put("a", there.get("a", () -> 100) + 20);
    assertThat(there.get("a", Integer.class)).isEqualTo(120);
  }

  @Test
  void directCallersGetTheSameCacheObjectSoThatTheyCanSynchronizeOnIt() {
    assertThat(here.getCache("products")).isSameAs(cache);
  }

  @Test
  void onlyOneOfSeveralConcurrentEvictionsFindsTheValue() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int round = 0; round < 5; round++) {
        cache.put("token", 1);
        List<CompletableFuture<Boolean>> evictions =
            IntStream.range(0, 8)
                .mapToObj(_ ->
                    CompletableFuture.supplyAsync(() -> there.evictIfPresent("token"), threads))
                .toList();
        assertThat(evictions).map(CompletableFuture::join).containsOnlyOnce(true);
      }
    }
  }

  @Test
  void aCacheObjectThatAResolverKeepsDropsNoLaterPut() {
    Cache kept = resolved();
    assertThat(kept.get("a")).isNull();
    assertThat(kept.get("a")).isNull();
    there.put("a", "theirs");
    kept.put("a", "ours");
    assertThat(there.get("a", String.class)).isEqualTo("ours");
  }

  @Test
  void repeatedMissesShareOnePlaceholderThatIsNoValue() {
    assertThat(resolved().get("a")).isNull();
    long version = kv.get("cache/products/a").version();
    assertThat(resolved().get("a")).isNull();
    assertThat(kv.get("cache/products/a").version()).isPositive().isEqualTo(version);
    assertThat(cache.evictIfPresent("a")).isFalse();
    assertThat(kv.get("cache/products/a").found()).isFalse();
  }

  @Test
  void aSweepEvictsOldPlaceholdersBeforeValuesAndSparesALoadInProgress() {
    // These values end like a placeholder or its index.
    List<Object> values = List.of("soup", new Product(null, 1), Arrays.asList("a", null));
    values.forEach(value -> cache.put(values.indexOf(value), value));
    cache.put("large", new byte[20_000]);
    CacheSweep sweep = new CacheSweep(kv, "cache/products/");
    long valueBytes = sweep.trimTo(Long.MAX_VALUE).bytes();
    for (int i = 0; i < 10; i++) {
      assertThat(resolved().get("unknown" + i)).isNull();
      assertThat(resolved().get(Set.of(i))).isNull();
    }
    Cache loading = resolved();
    assertThat(loading.get("slow")).isNull();

    long target = valueBytes + 2_000;
    assertThat(sweep.trimTo(target).bytes()).isLessThanOrEqualTo(target);

    assertThat(sweep.trimTo(target).evictedKeys()).isZero();
    assertThat(kv.get("cache/products/unknown0").found()).isFalse();
    values.forEach(value -> assertThat(cache.get(values.indexOf(value)).get()).isEqualTo(value));
    assertThat(cache.get("large")).isNotNull();
    loading.put("slow", 1);
    assertThat(cache.get("slow", Integer.class)).isEqualTo(1);
  }

  @Test
  void asynchronousCallersThatWaitForLocksDoNotDelayOtherKeys() {
    CompletableFuture<Integer> slow = new CompletableFuture<>();
    List<CompletableFuture<Integer>> loads = new ArrayList<>();
    IntStream.range(0, 70).forEach(key -> loads.add(there.retrieve(key, () -> slow)));
    await().atMost(Duration.ofMinutes(1)).until(() -> slow.getNumberOfDependents() == 70);
    IntStream.range(0, 70).forEach(key -> loads.add(cache.retrieve(key, () -> slow)));

    assertThat(cache.retrieve("other", () -> CompletableFuture.completedFuture(2)))
        .succeedsWithin(Duration.ofSeconds(50))
        .isEqualTo(2);

    slow.complete(1);
    assertThat(loads).map(CompletableFuture::join).containsOnly(1);
  }

  @Test
  void aWriteOfAnotherKeyInTheSameIndexDoesNotDiscardALoad() {
    assertLoadIsOverruled(
        new User(1, "anna", Size.SMALL), () -> there.put(new User(2, "ben", Size.SMALL), 2), "old");
  }

  @Test
  void anAsynchronousCallAfterAnEvictionDoesNotShareAnEarlierLoad() {
    MeterRegistry metrics = new SimpleMeterRegistry();
    new CacheMetrics(metrics).bind(here);
    Cache counted = here.getCache("shared");
    CompletableFuture<String> slow = new CompletableFuture<>();
    CompletableFuture<String> first = counted.retrieve("a", () -> slow);
    await().atMost(Duration.ofMinutes(1)).until(() -> slow.getNumberOfDependents() > 0);
    elsewhere.getCache("shared").evict("a");
    CompletableFuture<String> second =
        counted.retrieve("a", () -> CompletableFuture.completedFuture("new"));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> metrics.get("cache.gets").tag("result", "miss").functionCounter().count() == 2);
    slow.complete("old");
    assertThat(first.join()).isEqualTo("old");
    assertThat(second.join()).isEqualTo("new");
  }

  @Test
  void thePlaceholderOfACrashedLoadDoesNotKeepTheNextOneFromCaching() {
    assertThatThrownBy(() ->
            cache.get(
                "a",
                () -> {
                  throw new LinkageError();
                }))
        .isInstanceOf(LinkageError.class);
    assertThat(kv.get("cache/products/a").found()).isTrue();
    assertThat(there.get("a")).isNull();
    assertThat(there.get("a", () -> "new")).isEqualTo("new");
    assertThat(cache.get("a", String.class)).isEqualTo("new");
  }

  @Test
  void aSynchronizedLoadReturnsItsValueIfNotEvenAPlaceholderFitsTheBudget() {
    KvCacheManager full = manager("none/", () -> Optional.of(new StoreUsage.Bytes(999, 1_000)));
    Cache none = full.getCache("none");
    assertThat(none.get("a", () -> 1)).isEqualTo(1);
    assertThat(none.retrieve("a", () -> CompletableFuture.completedFuture(2)).join()).isEqualTo(2);
    assertThat(kv.count(KeyRange.prefix("none/none/"))).isZero();
    full.destroy();
  }

  @Test
  void aLoadThatCachesNothingLeavesNoKeyBehind() {
    assertThat(cache.get("a", Object::new)).isNotNull();
    assertThatThrownBy(() -> cache.get("b", () -> Integer.parseInt("none")))
        .isInstanceOf(Cache.ValueRetrievalException.class);
    assertThat(cache.retrieve("c", () -> CompletableFuture.failedFuture(new IOException())))
        .failsWithin(Duration.ofMinutes(1));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> kv.count(KeyRange.prefix("cache/products/")) == 0);
  }

  @Test
  void longKeysWork() {
    String key = "x".repeat(5_000);
    assertThat(cache.get(key, () -> 1)).isEqualTo(1);
    assertThat(there.get(key, Integer.class)).isEqualTo(1);
    assertThat(there.get(key + "y")).isNull();
  }

  @Test
  void aValueThatCannotBeCachedIsCountedAndLeavesNoStaleValue() {
    MeterRegistry metrics = new SimpleMeterRegistry();
    new CacheMetrics(metrics).bind(here);
    Cache counted = here.getCache("counted");
    for (Object value : List.of(new byte[1 << 20], new Object())) {
      counted.put("a", "old");
      counted.put("a", value);
      assertThat(counted.get("a")).isNull();
    }
    counted.put(new int[0], "a key that equals no copy of itself");
    assertThat(metrics.get("ratiskv.cache.skipped").functionCounters())
        .extracting(counter -> counter.getId().getTag("reason") + " " + counter.count())
        .containsExactlyInAnyOrder("full 0.0", "too-large 1.0", "not-serializable 2.0");
    assertThat(metrics.get("cache.gets").tag("result", "miss").functionCounter().count())
        .isEqualTo(2);
  }

  @Test
  void allInstancesTogetherStayWithinTheBudgetAndKeepCaching() {
    StoreUsage store = () -> Optional.of(new StoreUsage.Bytes(0, 400_000));
    List<KvCacheManager> instances = List.of(manager("full/", store), manager("full/", store));
    for (int i = 0; i < 60; i++) {
      instances.get(i % 2).getCache("blobs").put(i, new byte[10_000]);
      assertThat(kv.count(KeyRange.prefix("full/blobs/"))).isLessThan(10);
    }
    Cache blobs = instances.get(0).getCache("blobs");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          blobs.put("newest", new byte[10_000]);
          return blobs.get("newest") != null;
        });
    assertThat(blobs.get(0)).isNull();
    instances.forEach(KvCacheManager::destroy);
  }

  @Test
  void cacheEntriesAreEvictedWhenOtherDataFillsTheStore() {
    KvCacheManager before = manager("crowded/", StoreUsage.UNKNOWN);
    before.getCache("blobs").put("old", new byte[50_000]);
    before.destroy();
    KvCacheManager after =
        manager("crowded/", () -> Optional.of(new StoreUsage.Bytes(990_000, 1_000_000)));
    after.getCache("blobs").put("new", new byte[50_000]);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> kv.count(KeyRange.prefix("crowded/blobs/")) == 0);
    after.destroy();
  }

  @Test
  void aFailedAsynchronousLoadPropagatesItsException() {
    assertThat(cache.retrieve("a", () -> CompletableFuture.failedFuture(new IOException())))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withCauseExactlyInstanceOf(IOException.class);
    assertThat(there.get("a", () -> 2)).isEqualTo(2);
  }

  @Test
  void asynchronousLoadsCompleteWhileTheCommonPoolIsSaturated() throws Exception {
    Semaphore blocked = new Semaphore(0);
    int threads = ForkJoinPool.getCommonPoolParallelism();
    for (int i = 0; i < threads; i++) {
      ForkJoinPool.commonPool().execute(blocked::acquireUninterruptibly);
    }
    try {
      AtomicInteger loads = new AtomicInteger();
      Supplier<CompletableFuture<Integer>> loader =
          () -> CompletableFuture.completedFuture(loads.incrementAndGet());
      for (CompletableFuture<Integer> load :
          IntStream.range(0, 16)
              .mapToObj(i -> (i % 2 == 0 ? cache : there).retrieve("hot", loader))
              .toList()) {
        assertThat(load.get(1, TimeUnit.MINUTES)).isEqualTo(1);
      }
    } finally {
      blocked.release(threads);
    }
  }

  @Test
  void putIfAbsentReturnsTheExistingValue() {
    assertThat(cache.putIfAbsent("a", null)).isNull();
    assertThat(there.putIfAbsent("a", 2).get()).isNull();
  }

  @Test
  void aMissingValueIsLoadedOnceForAllInstances() {
    AtomicInteger loads = new AtomicInteger();
    List<Integer> values =
        IntStream.range(0, 8)
            .mapToObj(i -> i % 2 == 0 ? cache : there)
            .map(each -> CompletableFuture.supplyAsync(() -> each.get("a", loads::incrementAndGet)))
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .toList();
    assertThat(values).containsOnly(1);
  }

  @Test
  void aFailedLoadCachesNothing() {
    assertThatThrownBy(() ->
            cache.get(
                "a",
                () -> {
                  throw new IllegalStateException("no products");
                }))
        .isInstanceOf(Cache.ValueRetrievalException.class)
        .hasRootCauseMessage("no products");
    assertThat(cache.get("a", () -> 2)).isEqualTo(2);
  }

  @Test
  void methodsThatReturnAFutureAreCachedToo() {
    assertThat(cache.retrieve("a").join()).isNull();
    assertThat(cache.retrieve("a", () -> CompletableFuture.completedFuture(3)).join()).isEqualTo(3);
    assertThat(((Cache.ValueWrapper) there.retrieve("a").join()).get()).isEqualTo(3);
  }
}
