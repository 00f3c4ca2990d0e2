package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class KvMapTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(3);

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  /** Causes the conflicts, because a map's function must not write with its own client. */
  @AutoClose
  private final KvClient other =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private KvMap<String, Long> numbers(KvClient client, String prefix) {
    return KvMap.of(client, prefix, Codec.strings(), Codec.longs());
  }

  @Test
  void concurrentMergesAllTakeEffectOnce() {
    List<KvMap<String, Long>> maps = List.of(numbers(kv, "hits/"), numbers(kv, "hits/"));
    List<CompletableFuture<List<Long>>> threads =
        IntStream.range(0, 8)
            .mapToObj(i -> maps.get(i % 2))
            .map(map ->
                CompletableFuture.supplyAsync(
                    () ->
                        IntStream.range(0, 25)
                            .mapToObj(i -> map.merge("page", 1L, Long::sum))
                            .toList(),
                    task -> new Thread(task).start()))
            .toList();
    assertThat(threads.stream().flatMap(thread -> thread.join().stream()))
        .hasSize(200)
        .doesNotHaveDuplicates();
    assertThat(maps.get(0)).containsExactly(Map.entry("page", 200L));
  }

  @Test
  void anUpdateWhoseReplyIsLostInAFailoverIsNotRepeated() {
    KvMap<String, Long> map = numbers(kv, "failover/");
    map.set("n", 1L);
    AtomicInteger calls = new AtomicInteger();
    CLUSTER.rule(message -> {
      if (!message.hasBatch()) {
        return null;
      }
      CLUSTER.rule(next -> null);
      var unusedReply = CLUSTER.state().answer(message);
      CLUSTER.lead(1);
      return List.of(Messages.refused(message, io.ratiskv.protocol.v1.Code.NOT_LEADER));
    });
    assertThat(map.compute("n", (key, old) -> old + calls.incrementAndGet())).isEqualTo(2);
    assertThat(map.get("n")).isEqualTo(2);
    assertThat(calls).hasValue(1);
  }

  @Test
  void anUpdateUnderEndlessContentionTimesOutWithoutWriting() {
    KvMap<String, Long> rival = numbers(other, "contended/");
    rival.set("n", 0L);
    KvMap<String, Long> map = numbers(kv.withTimeout(Duration.ofMillis(300)), "contended/");
    assertThatThrownBy(() ->
            map.compute(
                "n",
                (key, old) -> {
                  rival.set("n", 0L);
                  return 7L;
                }))
        .isInstanceOf(DeadlineExceededException.class);
    assertThat(rival.get("n")).isZero();
  }

  @Test
  void theLargestValuesWorkWithEveryMethod() {
    KvMap<Integer, byte[]> map = KvMap.of(kv, "large/", Codec.integers(), Codec.bytes());
    byte[] one = new byte[Limits.MAX_VALUE_BYTES];
    byte[] two = one.clone();
    two[0] = 2;
    assertThat(map.putIfAbsent(1, one)).isNull();
    assertThat(Arrays.equals(map.putIfAbsent(1, two), one)).isTrue();
    assertThat(map.replace(1, one, two)).isTrue();
    assertThat(Arrays.equals(map.put(1, one), two)).isTrue();
    assertThat(Arrays.equals(map.merge(1, two, (old, given) -> given), two)).isTrue();
    assertThat(map.containsValue(two)).isTrue();
    assertThat(map.remove(1, one)).isFalse();
    assertThat(map.remove(1, two)).isTrue();
  }

  @Test
  void iterationCrossesPagesAndToleratesChanges() {
    KvMap<String, Long> map = numbers(kv, "pages/");
    IntStream.range(0, 2_100)
        .mapToObj(i -> kv.async().put("pages/" + i, "" + i))
        .toList()
        .forEach(CompletableFuture::join);
    List<String> keys = map.keySet().stream().peek(key -> map.delete("999")).limit(1).toList();
    assertThat(keys).containsExactly("0");
    assertThat(map.values().stream().toList()).hasSize(2_099).doesNotHaveDuplicates();
  }

  @Test
  void aViewWithAnExpiryWritesEntriesThatExpire() {
    KvMap<String, Long> map = numbers(kv, "ttl/");
    map.withExpiry(Expiry.after(Duration.ofMinutes(1))).merge("short", 1L, Long::sum);
    map.put("permanent", 2L);
    assertThat(map.expiresAfter("short")).contains(Duration.ofMinutes(1));
    CLUSTER.state().advance(Duration.ofSeconds(61));
    assertThat(map).containsOnlyKeys("permanent");
  }

  @Test
  void anUndecodableKeyIsReportedWithItsExactBytes() {
    kv.put(new byte[] {'r', 'a', 'w', '/', (byte) 200}, new byte[] {'1'});
    assertThatThrownBy(() -> numbers(kv, "raw/").keySet().iterator().next())
        .isInstanceOf(DecodingException.class)
        .hasMessageContaining("\"raw/\\xc8\"");
  }

  @Test
  void anUndecodableValueIsReportedAndCanBeOverwritten() {
    KvMap<String, Long> map = numbers(kv, "mixed/");
    kv.put("mixed/a", "text");
    assertThatThrownBy(() -> map.put("a", 1L))
        .isInstanceOf(DecodingException.class)
        .hasMessageContainingAll("mixed/a", "java.lang.Long");
    assertThat(kv.get("mixed/a").valueAsString()).isEqualTo("text");
    map.set("a", 1L);
    assertThat(map.get("a")).isEqualTo(1);
  }

  @Test
  void aViewCanPreserveTheTtlThatExpireHasSet() {
    KvMap<String, Long> map = numbers(kv, "keep/");
    KvMap<String, Long> keeping = map.withExpiry(Expiry.keep());
    map.set("a", 1L);
    assertThat(map.expire("a", Expiry.after(Duration.ofSeconds(60)))).isTrue();
    assertThat(map.expire("b", Expiry.after(Duration.ofSeconds(60)))).isFalse();
    CLUSTER.state().advance(Duration.ofSeconds(20));
    keeping.putAll(Map.of("a", 2L, "b", 2L));
    keeping.replaceAll((key, value) -> value + 1);
    assertThat(keeping.merge("a", 1L, Long::sum)).isEqualTo(4);
    assertThat(map.expiresAfter("a")).contains(Duration.ofSeconds(40));
    assertThat(map.expiresAfter("b")).isEmpty();
    map.withExpiry(Expiry.never()).merge("a", 1L, Long::sum);
    assertThat(map.expiresAfter("a")).isEmpty();
  }

  @Test
  void aPrefixMustEndWithASeparatorUnlessItIsDeclaredBare() {
    for (String prefix : List.of("order", "notes/1", "caf\u00e9", "cafe\u0301", "\ud840\udc00")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> numbers(kv, prefix))
          .withMessageContainingAll("separator", "ofBarePrefix");
    }
    assertThatThrownBy(() -> numbers(kv, "")).isInstanceOf(LimitExceededException.class);
    for (String prefix : List.of("sep/", "sep:", "sep-", "sep_", "sep.", "sep#")) {
      numbers(kv, prefix).set("a", 1L);
      assertThat(numbers(kv, prefix)).containsOnlyKeys("a");
    }
    kv.put("bare42", "7");
    assertThat(KvMap.ofBarePrefix(kv, "bare", Codec.longs(), Codec.longs()))
        .containsExactly(Map.entry(42L, 7L));
  }

  @Test
  void changesThroughViewsAffectTheStoredKeyThatWasRead() {
    KvMap<Long, String> map = KvMap.of(kv, "padded/", Codec.longs(), Codec.strings());
    map.set(42L, "paid");
    kv.put("padded/042", "open");
    map.entrySet().iterator().next().setValue("late");
    map.replaceAll((key, value) -> value + "!");
    assertThat(map.values()).containsExactly("late!", "paid!");
    assertThat(map.values().removeIf("late!"::equals)).isTrue();
    assertThat(map.values()).containsExactly("paid!");

    kv.put("padded/042", "open");
    Iterator<String> values = map.values().iterator();
    assertThat(values.next()).isEqualTo("open");
    values.remove();
    kv.put("padded/007", "open");
    assertThat(map.keySet().retainAll(Set.of(42L))).isTrue();
    assertThat(map.values()).containsExactly("paid!");
  }

  @Test
  void aContendedKeyDoesNotDelayAnotherKeyWithTheSameHash() {
    KvMap<String, Long> map = numbers(kv, "hot/");
    map.computeIfAbsent("Aa", key -> 0L);
    AtomicInteger calls = new AtomicInteger();
    map.compute(
        "Aa",
        (key, old) -> {
          if (calls.incrementAndGet() == 1) {
            numbers(other, "hot/").set(key, 1L);
            return 0L;
          }
          // This retry holds the lock for the key "Aa", which has the same hash code as "BB".
          return Harness.result(
              CompletableFuture.supplyAsync(
                  () -> afterOneConflict(map, "BB"), task -> new Thread(task).start()));
        });
    assertThat(map).containsOnly(Map.entry("Aa", 2L), Map.entry("BB", 2L));
  }

  private Long afterOneConflict(KvMap<String, Long> map, String key) {
    return map.compute(
        key,
        (same, old) -> {
          if (old == null) {
            numbers(other, "hot/").set(key, 1L);
          }
          return 2L;
        });
  }

  @Test
  void bulkMethodsBatchTheirWrites() {
    Map<String, Long> entries =
        IntStream.range(0, 600).boxed().collect(Collectors.toMap(i -> "k" + i, i -> (long) i));
    Map<String, Long> some = new HashMap<>(entries);
    some.values().removeIf(value -> value % 6 != 0);
    List<Consumer<Map<String, Long>>> methods =
        List.of(
            map -> map.replaceAll((key, value) -> -value),
            map -> map.keySet().removeAll(some.keySet()),
            map -> map.keySet().removeAll(entries.keySet()),
            map -> map.keySet().retainAll(some.keySet()),
            map -> map.entrySet().removeAll(some.entrySet()),
            map -> map.entrySet().retainAll(some.entrySet()),
            map -> map.values().removeAll(some.values()),
            map -> map.values().retainAll(some.values()));
    AtomicInteger writes = new AtomicInteger();
    CallListener counter =
        (kind, end, nanos) -> writes.addAndGet(kind == CallListener.Kind.GET ? 0 : 1);
    try (KvClient counted =
        KvClient.builder()
            .endpoints(CLUSTER.endpoints())
            .callListener(counter)
            .maxPendingOperations(1)
            .build()) {
      KvMap<String, Long> map = numbers(counted, "bulk/");
      for (Consumer<Map<String, Long>> method : methods) {
        Map<String, Long> expected = new HashMap<>(entries);
        method.accept(expected);
        writes.set(0);
        map.putAll(entries);
        method.accept(map);
        assertThat(writes).hasValueBetween(4, 6);
        assertThat(new HashMap<>(map)).isEqualTo(expected);
      }
    }
  }

  @Test
  void bulkMethodsRetryEntriesThatChangedConcurrently() {
    KvMap<String, Long> map = numbers(kv, "racing/");
    KvMap<String, Long> rival = numbers(other, "racing/");
    map.putAll(Map.of("a", 1L, "b", 2L, "c", 3L, "d", 4L));
    map.replaceAll((key, value) -> {
      if (key.equals("d")) {
        rival.set("b", 7L);
        rival.delete("c");
      }
      return 10 * value;
    });
    assertThat(map).containsOnly(Map.entry("a", 10L), Map.entry("b", 70L), Map.entry("d", 40L));
    map.values()
        .removeIf(value -> {
          if (value == 40) {
            rival.set("a", 5L);
          }
          return value >= 10;
        });
    assertThat(map).containsOnly(Map.entry("a", 5L));
  }

  @Test
  void bulkMethodsSplitLargeBatchesAndCommitTheWritesBeforeAFailure() {
    KvMap<Integer, byte[]> map = KvMap.of(kv, "split/", Codec.integers(), Codec.bytes());
    byte[] largest = new byte[Limits.MAX_VALUE_BYTES];
    map.putAll(Map.of(1, largest, 2, largest, 3, new byte[1]));
    assertThatThrownBy(
            () -> map.replaceAll((key, old) -> new byte[key == 3 ? largest.length + 1 : 2]))
        .isInstanceOf(LimitExceededException.class);
    assertThat(map.values().stream().map(value -> value.length)).containsExactly(2, 2, 1);
  }

  @Test
  void severalKeysAndPagesAreReadInOneCall() {
    KvMap<String, Long> map = numbers(kv, "paged/");
    map.putAll(Map.of("", 0L, "a", 1L, "c", 3L));
    kv.put("paged0", "beyond the map");

    assertThat(map.getAll(List.of("c", "b", "a")))
        .containsExactly(Map.entry("c", 3L), Map.entry("a", 1L));
    assertThat(map.getAll(List.of())).isEmpty();
    assertThat(map.page(null, 2)).containsExactly(Map.entry("", 0L), Map.entry("a", 1L));
    assertThat(map.page("", 1)).containsExactly(Map.entry("a", 1L));
    assertThat(map.page("b", 2)).containsExactly(Map.entry("c", 3L));
  }
}
