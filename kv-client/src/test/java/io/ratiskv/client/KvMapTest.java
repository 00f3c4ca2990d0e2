package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class KvMapTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(3);

  @AutoClose
  private final KvClient kv =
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
            .map(
                map ->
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
    CLUSTER.rule(
        message -> {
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
  void endlessContentionEndsAtTheDeadlineWithoutAWrite() {
    KvMap<String, Long> rival = numbers(kv, "contended/");
    rival.set("n", 0L);
    KvMap<String, Long> map = numbers(kv.withTimeout(Duration.ofMillis(300)), "contended/");
    assertThatThrownBy(
            () ->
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
}
