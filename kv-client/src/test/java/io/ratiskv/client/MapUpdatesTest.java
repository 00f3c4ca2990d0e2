package io.ratiskv.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ratiskv.json.Jackson3Codec;
import java.time.Duration;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** What each write of a typed map keeps of the entry, and which values it matches. */
class MapUpdatesTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(1);

  @AutoClose
  private static final KvClient KV =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private static final Expiry HOUR = Expiry.after(Duration.ofHours(1));
  private static final JsonMapper JSON = new JsonMapper();

  record Old(long credit) {}

  record New(long credit, @Nullable String phone) {}

  record Family(List<Old> members) {}

  /** Compares by identity. */
  static final class Account {
    public long cents;

    static Account of(long cents) {
      Account account = new Account();
      account.cents = cents;
      return account;
    }
  }

  private final String prefix = UUID.randomUUID() + "/";
  private final KvMap<String, Old> old = map(Old.class);
  private final KvMap<String, New> current = map(New.class);
  private final KvMap<String, Account> accounts = map(Account.class);
  private final Old six = new Old(6);

  private <V> KvMap<String, V> map(Class<V> type) {
    return KvMap.of(KV, prefix, Codec.strings(), Jackson3Codec.of(JSON, type));
  }

  private static void transact(Consumer<Tx> function) {
    KV.transact(tx -> {
      function.accept(tx);
      return true;
    });
  }

  private List<Runnable> updates() {
    return List.of(
        () -> old.compute("a", (key, value) -> six),
        () -> old.computeIfPresent("a", (key, value) -> six),
        () -> old.merge("a", six, (value, given) -> given),
        () -> old.replace("a", six),
        () -> old.replace("a", new Old(5), six),
        () -> old.replaceAll((key, value) -> six),
        () -> old.entrySet().iterator().next().setValue(six));
  }

  private Runnable putAfter(Consumer<Tx> step) {
    return () -> transact(step.andThen(tx -> tx.map(old).put("a", six)));
  }

  private void assertEachWrites(List<Runnable> writes, @Nullable String phone, boolean expires) {
    for (int i = 0; i < writes.size(); i++) {
      current.withExpiry(HOUR).set("a", new New(5, "555"));
      writes.get(i).run();
      assertThat(current.get("a")).as("write %d", i).isEqualTo(new New(6, phone));
      assertThat(current.expiresAfter("a").isPresent()).as("write %d", i).isEqualTo(expires);
    }
  }

  @Test
  void anUpdateKeepsUnknownPropertiesAndTheTtl() {
    assertEachWrites(updates(), "555", true);
  }

  @Test
  void aPutThatHasReadTheValueKeepsUnknownPropertiesButReplacesTheTtl() {
    assertEachWrites(
        List.of(
            () -> old.put("a", six),
            putAfter(tx -> tx.map(old).get("a")),
            putAfter(tx -> tx.map(old).scan()),
            putAfter(tx -> tx.fetch(old.key("a"))),
            putAfter(tx -> tx.map(old).put("a", requireNonNull(tx.map(old).get("a")))),
            putAfter(tx -> {
              tx.map(old).scan();
              tx.map(old).count();
            }),
            () -> {
              try (OpenTx tx = KV.begin()) {
                tx.map(old).put("a", new Old(requireNonNull(tx.map(old).get("a")).credit() + 1));
                tx.commit();
              }
            }),
        "555",
        false);
  }

  @Test
  void aWriteThatHasNotReadTheValueReplacesEverything() {
    assertEachWrites(
        List.of(
            () -> old.set("a", six),
            () -> old.putAll(Map.of("a", six)),
            putAfter(tx -> {}),
            putAfter(tx -> {
              tx.map(old).get("a");
              tx.map(old).delete("a");
            })),
        null,
        false);
  }

  @Test
  void anUpdateKeepsTheLease() {
    try (Lease lease = KV.lease(Duration.ofHours(1))) {
      for (Runnable update : updates()) {
        old.withExpiry(lease).set("a", new Old(5));
        update.run();
        assertThat(KV.get(prefix + "a").leased()).isTrue();
      }
    }
  }

  @Test
  void incrementAndAppendKeepTheTtlUnlessTheMapRemovesIt() {
    KvMap<String, Long> counts = KvMap.of(KV, prefix, Codec.strings(), Codec.longs());
    for (BiConsumer<TxMap<String, Long>, String> write :
        List.<BiConsumer<TxMap<String, Long>, String>>of(
            (map, key) -> map.increment(key, 10), (map, key) -> map.append(key, 1L))) {
      counts.withExpiry(HOUR).putAll(Map.of("kept", 1L, "removed", 1L));
      transact(tx -> {
        write.accept(tx.map(counts), "kept");
        write.accept(tx.map(counts.withExpiry(Expiry.never())), "removed");
      });
      assertThat(counts.values()).containsExactly(11L, 11L);
      assertThat(counts.expiresAfter("kept")).isPresent();
      assertThat(counts.expiresAfter("removed")).isEmpty();
    }
  }

  @Test
  void setValueKeepsALaterPropertyAndDoesNotReviveAnExpiredEntry() {
    current.withExpiry(HOUR).set("a", new New(5, "555"));
    Map.Entry<String, Old> entry = old.entrySet().iterator().next();
    current.replace("a", new New(5, "777"));
    entry.setValue(six);
    assertThat(current.get("a")).isEqualTo(new New(6, "777"));

    CLUSTER.state().advance(Duration.ofHours(1));
    entry.setValue(six);
    assertThat(current).isEmpty();
  }

  @Test
  void anUpdateThatCannotKeepAPropertyWritesNothing() {
    String stored = "{\"members\":[{\"credit\":5,\"phone\":\"555\"}]}";
    KV.put(prefix + "a", stored);
    KvMap<String, Family> families = map(Family.class);
    Family changed = new Family(List.of(six));
    assertThatIllegalArgumentException().isThrownBy(() -> families.put("a", changed));
    assertThatIllegalArgumentException().isThrownBy(() -> families.replace("a", changed));
    assertThat(KV.get(prefix + "a").valueAsString()).isEqualTo(stored);
  }

  @Test
  void aValueWithoutEqualsMatchesUntilItIsOutdated() {
    List<BiPredicate<String, Account>> methods =
        List.of(
            (key, value) -> accounts.replace(key, value, Account.of(0)),
            accounts::remove,
            (key, value) -> accounts.containsValue(value),
            (key, value) -> accounts.values().contains(value),
            (key, value) -> accounts.values().remove(value),
            (key, value) -> accounts.values().removeAll(List.of(value)),
            (key, value) -> accounts.entrySet().contains(Map.entry(key, value)),
            (key, value) -> accounts.entrySet().remove(Map.entry(key, value)),
            (key, value) -> accounts.entrySet().removeAll(Set.of(Map.entry(key, value))),
            (key, value) ->
                accounts.entrySet().removeAll(Map.of(key, value, "c", value).entrySet()));
    accounts.set("b", Account.of(7));
    for (int i = 0; i < methods.size(); i++) {
      accounts.set("a", Account.of(100));
      assertThat(methods.get(i).test("a", Account.of(99))).as("method %d", i).isFalse();
      Account read = requireNonNull(accounts.get("a"));
      assertThat(methods.get(i).test("a", read)).as("method %d", i).isTrue();
    }
    assertThat(accounts).containsOnlyKeys("b");
  }

  @Test
  void retainAllKeepsKeysAndValuesWithoutEquals() {
    accounts.putAll(Map.of("a", Account.of(1), "b", Account.of(2), "c", Account.of(3)));
    accounts.values().retainAll(accounts.getAll(List.of("a", "b")).values());
    assertThat(accounts).containsOnlyKeys("a", "b");
    accounts.entrySet().retainAll(accounts.getAll(List.of("a")).entrySet());
    assertThat(accounts).containsOnlyKeys("a");

    KvMap<byte[], byte[]> raw = KvMap.of(KV, prefix, Codec.bytes(), Codec.bytes());
    assertThat(raw.keySet().retainAll(List.copyOf(raw.keySet()))).isFalse();
  }

  @Test
  void retainAllDoesNotIterateOverKeysThatHaveEquals() {
    old.putAll(Map.of("a", six, "b", six));
    Set<String> huge =
        new AbstractSet<>() {
          @Override
          public boolean contains(Object key) {
            return key.equals("a");
          }

          @Override
          public int size() {
            return Integer.MAX_VALUE;
          }

          @Override
          public Iterator<String> iterator() {
            throw new AssertionError("the whole set was read");
          }
        };
    old.keySet().retainAll(huge);
    assertThat(old).containsOnlyKeys("a");
  }

  @Test
  void anObjectOfAnotherClassDoesNotMatchDespiteItsEncoding() {
    accounts.set("a", Account.of(1));
    Object sameJson = Map.of("cents", 1);
    assertThat(accounts.remove("a", sameJson)).isFalse();
  }
}
