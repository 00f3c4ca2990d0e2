package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a map throws instead of using another map's entries, or missing its own. */
class MapChecksTest {
  private static final MapListener<String, String> IGNORE =
      new MapListener<>() {
        @Override
        public void state(Map<String, String> entries) {}

        @Override
        public void changed(String key, String previous, String current) {}
      };

  @AutoClose private final FakeCluster cluster = new FakeCluster(1);
  @AutoClose private final KvClient kv = client();

  private KvClient client() {
    return KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  private KvMap<String, String> strings(String prefix) {
    return map(prefix, Codec.strings());
  }

  private <K> KvMap<K, String> map(String prefix, Codec<K> keys) {
    return KvMap.of(kv, prefix, keys, Codec.strings());
  }

  @Test
  void callsOnAllEntriesThrowIfAnotherMapLiesInsideAndCallsOnKeysWork() {
    KvMap<String, String> users = strings("users/");
    KvMap<String, String> byName = strings("users/by-name/");
    byName.set("anna", "1");
    users.set("1", "anna");
    List<Runnable> calls =
        List.of(
            () -> assertThat(users.size()).isOne(),
            () -> assertThat(users.isEmpty()).isFalse(),
            users::clear,
            users::select,
            () -> users.forEach((_, _) -> {}),
            () -> users.replaceAll((_, name) -> name),
            () -> users.keySet().removeIf(_ -> true),
            () -> users.page(null, 1),
            () -> users.watch(IGNORE),
            () -> kv.read(view -> view.map(users).stream()),
            () -> kv.read(view -> view.map(users).count()),
            () -> kv.transact(tx -> tx.map(users).scan()));
    for (Runnable call : calls) {
      assertThatIllegalStateException()
          .isThrownBy(call::run)
          .withMessageContainingAll("\"users/\"", "\"users/by-name/\"", "ofBarePrefix");
    }
    assertThat(users.get("1")).isEqualTo("anna");
    assertThat(byName).containsOnlyKeys("anna");
    assertThat(KvMap.ofBarePrefix(kv, "users/", Codec.strings(), Codec.strings())).hasSize(2);
  }

  @Test
  void aRejectedPrefixANeighborAndAMapBeyondTheLimitAreNotInside() {
    KvMap<String, String> users = strings("users/");
    assertThatIllegalArgumentException().isThrownBy(() -> strings("users/by-name"));
    strings("users/");
    IntStream.range(1, MapPrefixes.MAX_PREFIXES).forEach(i -> strings("users" + i + "/"));
    strings("users/late/");
    assertThat(users).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"+1.0", "9e0"})
  void aMapWithAKeyOfAnotherFormAtEitherEndThrowsUntilItIsMigrated(String odd) {
    Transaction fill = new Transaction().put("seats/" + odd, "taken");
    IntStream.range(0, MapKeyCheck.SAMPLE_KEYS).forEach(i -> fill.put("seats/" + (500.0 + i), ""));
    kv.commit(fill);
    KvMap<Double, String> seats = map("seats/", Codec.doubles());
    Double seat = Double.valueOf(odd);
    List<Runnable> calls =
        List.of(
            () -> seats.get(seat),
            () -> seats.putIfAbsent(seat, "twice"),
            () -> kv.transact(tx -> tx.map(seats).get(seat)));
    for (Runnable call : calls) {
      assertThatIllegalStateException()
          .isThrownBy(call::run)
          .withMessageContainingAll("seats/" + odd, "seats/" + seat, "putAll");
    }

    KvMap<Double, String> ordered = map("ordered/", Codec.ordered(Double.class));
    ordered.putAll(seats);
    seats.clear();
    assertThat(ordered.get(seat)).isEqualTo("taken");
    assertThat(seats.get(seat)).isNull();
  }

  @Test
  void aClientChecksAMapOnceEvenIfItsFirstUseIsInATransaction() {
    kv.put("prices/1.5", "a");
    String price = kv.transact(tx -> tx.map(map("prices/", Codec.doubles())).get(1.5));
    kv.put("prices/2", "b");
    assertThat(map("prices/", Codec.doubles()).get(1.5)).isEqualTo(price).isEqualTo("a");
  }

  @Test
  void paddedIntegersUndecodableKeysAndHashedKeysStopNoMap() {
    record Name(String text) {}
    kv.put("ids/042", "");
    kv.put("prices/none", "");
    Codec<Name> hashes =
        Codec.of(
            Name.class,
            name -> Calls.utf8("#" + name.text().hashCode(), "hash"),
            bytes -> new Name(new String(bytes, StandardCharsets.UTF_8)));
    kv.put("hashed/#97", "found");
    assertThat(map("ids/", Codec.longs()).get(1L)).isNull();
    assertThat(map("prices/", Codec.doubles()).get(1.0)).isNull();
    assertThat(map("hashed/", hashes).get(new Name("a"))).isEqualTo("found");
  }

  @Test
  void aTransactionCanUseAMapWhoseClientIsClosed() {
    KvMap<Double, String> prices;
    try (KvClient closed = client()) {
      prices = KvMap.of(closed, "prices/", Codec.doubles(), Codec.strings());
    }
    kv.put("prices/1.5", "a");
    Map<Double, String> found = kv.transact(tx -> tx.map(prices).getAll(List.of(1.5)));
    assertThat(found).containsEntry(1.5, "a");
  }
}
