package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.ratiskv.json.Jackson3Codec;
import io.ratiskv.protocol.Limits;
import io.ratiskv.testing.TestSeed;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class MapScanTest {
  @AutoClose private static final FakeCluster CLUSTER = new FakeCluster(1);

  record Order(String customer, long number) {}

  record Line(Order order, int position) {}

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(CLUSTER.endpoints()).timeout(Duration.ofMinutes(1)).build();

  private <K> KvMap<K, String> map(String prefix, Codec<K> codec, List<K> keys) {
    KvMap<K, String> map = KvMap.of(kv, prefix, codec, Codec.strings());
    keys.forEach(key -> map.set(key, "value"));
    return map;
  }

  private static <K> List<K> keys(MapScan<K, ?> scan) {
    return scan.list().stream().map(Map.Entry::getKey).toList();
  }

  @Test
  void randomScansEqualAFilterOfTheSortedKeysInsideAndOutsideATransaction() {
    List<String> customers = List.of("", "a", "a\0", "a ", "a#", "a#a1", "a$", "a%", "aa");
    List<Order> all =
        customers.stream()
            .flatMap(name -> Stream.of(-10, -9, -1, 0, 1, 9, 10).map(n -> new Order(name, n)))
            .toList();
    KvMap<Order, String> orders = map("random/", Codec.ordered(Order.class), all);
    long seed = TestSeed.next();
    Random random = new Random(seed);
    for (int trial = 0; trial < TestSeed.trials(200); trial++) {
      String customer = customers.get(random.nextInt(customers.size()));
      int from = random.nextInt(-12, 3);
      int until = random.nextInt(-2, 13);
      int limit = random.nextInt(1, 6);
      boolean descending = random.nextBoolean();
      Order after = random.nextBoolean() ? null : all.get(random.nextInt(all.size()));
      List<Order> sorted = new ArrayList<>(all);
      if (descending) {
        Collections.reverse(sorted);
      }
      List<Order> expected =
          sorted.stream()
              .skip(sorted.indexOf(after) + 1L)
              .filter(key -> key.customer().equals(customer))
              .filter(key -> key.number() >= from && key.number() < until)
              .toList();
      List<Order> page = expected.stream().limit(limit).toList();
      Consumer<MapScan<Order, String>> check =
          selected -> {
            assertThat(selected.count()).as("seed %d", seed).isEqualTo(7);
            var bounded = selected.after(after).until(until).from(from);
            var scan = descending ? bounded.descending() : bounded;
            assertThat(scan.stream().map(Map.Entry::getKey))
                .as("seed %d", seed)
                .isEqualTo(expected);
            assertThat(scan.count()).as("seed %d", seed).isEqualTo(expected.size());
            assertThat(keys(scan.limit(limit))).as("seed %d", seed).isEqualTo(page);
            assertThat(scan.limit(limit).count()).as("seed %d", seed).isEqualTo(page.size());
          };
      check.accept(orders.select(customer));
      kv.transact(tx -> {
        check.accept(tx.map(orders).select(customer));
        return null;
      });
    }
  }

  @Test
  void startingWithEqualsAFilterOfTheStrings() {
    record Name(long group, String name, int id) {}
    List<String> texts =
        List.of("", " ", "%", "%20", "a", "a ", "a#", "a#a1", "a$", "a%", "aa", "b", "é", "éa");
    List<Name> all =
        Stream.of(1, 10).flatMap(g -> texts.stream().map(text -> new Name(g, text, 1))).toList();
    var records = map("starts/records/", Codec.ordered(Name.class), all);
    var ordered = map("starts/ordered/", Codec.ordered(String.class), texts);
    var plain = map("starts/plain/", Codec.strings(), texts);

    for (String start : texts) {
      List<String> expected = texts.stream().filter(text -> text.startsWith(start)).toList();
      assertThat(keys(records.select(1).startingWith(start))).map(Name::name).isEqualTo(expected);
      assertThat(keys(ordered.select().startingWith(start))).isEqualTo(expected);
      assertThat(keys(plain.select().startingWith(start))).isEqualTo(expected);
    }
    assertThat(keys(plain.select().until("aa").startingWith("a").descending().limit(1)))
        .containsExactly("a%");
    assertThat(keys(plain.select().from("b").startingWith("a"))).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> records.select().startingWith("1"))
        .withMessageContainingAll("Name.group", "Long");
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> map("starts/numbers/", Codec.longs(), List.of()).select().startingWith("1"))
        .withMessageContaining("Codec.strings()");
  }

  @Test
  void theRangeOfASelectionHasExactlyItsKeys() {
    Order first = new Order("ann", 1);
    Order other = new Order("ann-2", 2);
    List<Order> all = List.of(first, new Order("ann", 2), new Order("ann", 10), other);
    var orders = map("range/", Codec.ordered(Order.class), all);

    assertThat(kv.deleteRange(orders.select("ann").from(5).until(2).range())).isZero();
    assertThat(kv.deleteRange(orders.select("ann").after(first).range())).isEqualTo(2);

    assertThat(keys(orders.select())).containsExactly(first, other);
    assertThatIllegalStateException()
        .isThrownBy(() -> orders.select("ann").limit(1).range())
        .withMessageContaining("limit");
  }

  @Test
  void aNestedRecordIsSelectedWholeOrByItsComponents() {
    Line line = new Line(new Order("anna", 1), 1);
    Line other = new Line(new Order("anna", 10), 1);
    var lines = map("lines/", Codec.ordered(Line.class), List.of(line, other));

    assertThat(keys(lines.select(line.order()))).containsExactly(line);
    assertThat(keys(lines.select("anna", 1))).containsExactly(line);
    assertThat(keys(lines.select(line))).containsExactly(line);
    assertThat(keys(lines.select().from(line.order(), 2))).containsExactly(other);
    assertThat(lines.select("ann").first()).isEmpty();
  }

  @Test
  void aKeyOfTheMaximumLengthCanBeSelected() {
    String key = "k".repeat(Limits.MAX_KEY_BYTES - "long/".length());
    var map = map("long/", Codec.ordered(String.class), List.of(key, key.substring(1)));

    assertThat(keys(map.select(key))).containsExactly(key);
    assertThat(keys(map.select(key.substring(1)))).containsExactly(key.substring(1));
  }

  @Test
  void componentsThatTheKeyLacksAreRejected() {
    var orders = map("wrong/", Codec.ordered(Order.class), List.of());

    assertThatIllegalArgumentException()
        .isThrownBy(() -> orders.select(7))
        .withMessageContainingAll("Order.customer", "String", "Integer");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> orders.select("anna", 7).from(1))
        .withMessageContaining("too many components");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> map("wrong/", Codec.strings(), List.of()).select("anna"))
        .withMessageContaining("Codec.ordered");
  }

  @Test
  void readingTheNewestOrderConflictsOnlyWithThatOrderAndNewerOnes() {
    var orders = map("newest/", Codec.ordered(Order.class), List.of(new Order("ann", 10)));

    assertThat(attemptsDuringAWrite(orders, new Order("ann", 9))).isEqualTo(1);
    assertThat(attemptsDuringAWrite(orders, new Order("anna", 11))).isEqualTo(1);
    assertThat(attemptsDuringAWrite(orders, new Order("ann", 10))).isEqualTo(2);
    assertThat(attemptsDuringAWrite(orders, new Order("ann", 11))).isEqualTo(2);
    assertThat(kv.get("newest-seen").valueAsString()).isEqualTo("11");
  }

  private int attemptsDuringAWrite(KvMap<Order, String> orders, Order written) {
    AtomicInteger attempts = new AtomicInteger();
    return kv.transact(tx -> {
      Order newest = tx.map(orders).select("ann").descending().first().orElseThrow().getKey();
      if (attempts.incrementAndGet() == 1) {
        CompletableFuture.runAsync(
                () -> orders.set(written, "changed"), task -> new Thread(task).start())
            .join();
      }
      tx.put("newest-seen", Long.toString(newest.number()));
      return attempts.get();
    });
  }

  @Test
  void oneRequestFetchesFromSeveralMapsAndServesLaterReads() {
    var names = map("names/", Codec.strings(), List.of("anna"));
    var items = map("items/", Codec.ordered(Long.class), List.of(1L));
    AtomicInteger reads = new AtomicInteger();
    CLUSTER.rule(message -> {
      reads.addAndGet(
          message.hasRead() && message.toString().matches("(?s).*(names|items)/.*") ? 1 : 0);
      return null;
    });

    Fetched rows =
        kv.transact(tx -> {
          Fetched fetched = tx.fetch(names.key("anna"), items.keys(List.of(1L, 2L, 1L)));
          assertThat(tx.map(items).get(1L)).isEqualTo("value");
          assertThat(tx.map(items).get(2L)).isNull();
          return fetched;
        });

    assertThat(reads).hasValue(1);
    assertThat(rows.get(names, "anna")).isEqualTo("value");
    assertThat(rows.get(items, 2L)).isNull();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> rows.get(items, 3L))
        .withMessageContaining("items/a3");
  }

  @Test
  void aBoundOfAnotherTypeIsWidenedOrRejected() {
    Function<Long, byte[]> padded = number -> Codec.strings().encode("%04d".formatted(number));
    Codec<Long> boxed = Codec.of(Long.class, padded, Codec.longs()::decode);
    var longs = map("widened/", boxed, List.of(1L, 2L, 3L));
    assertThat(keys(longs.select().from(2).until(3))).containsExactly(2L);
    var primitive = Codec.of(long.class, padded, Codec.longs()::decode);
    assertThat(keys(map("widened/", primitive, List.of()).select().from(3))).containsExactly(3L);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> longs.select().from("2"))
        .withMessageContainingAll("java.lang.Long", "java.lang.String");
  }

  @Test
  void aScanThatDependsOnTheOrderOfNumbersAsTextIsRejected() {
    List<Consumer<MapScan<Long, String>>> ordered =
        List.of(
            scan -> scan.from(2L),
            scan -> scan.until(3L),
            scan -> scan.after(2L),
            scan -> scan.limit(2),
            MapScan::descending,
            MapScan::first);
    for (Codec<Long> codec :
        List.of(
            Codec.longs(),
            Codec.of(Long.class, Codec.longs()::encode, Codec.longs()::decode),
            Jackson3Codec.of(new JsonMapper(), Long.class))) {
      var text = map("text/", codec, List.of(1L, 2L, 10L));
      List<ThrowingCallable> calls = new ArrayList<>();
      calls.add(() -> kv.transact(tx -> tx.map(text).scan(1L, 3L)));
      for (var step : ordered) {
        calls.add(() -> step.accept(text.select()));
      }
      for (ThrowingCallable call : calls) {
        assertThatIllegalArgumentException()
            .isThrownBy(call)
            .withMessageContainingAll("text/", "Codec.ordered(Long.class)", "page()");
      }
      assertThat(keys(text.select())).containsExactly(1L, 10L, 2L);
      assertThat(text.page(1L, 1)).containsExactly(Map.entry(10L, "value"));
    }
    assertThat(keys(map("text/", Codec.strings(), List.of()).select().until("2")))
        .containsExactly("1", "10");
  }

  @Test
  void everyTypeOfNumberAsTextIsRecognizedAndNothingElse() {
    assertThat(
            List.<Codec<?>>of(
                Codec.integers(), Codec.doubles(), Codec.asText(BigDecimal.class, BigDecimal::new)))
        .allMatch(codec -> MapBounds.sortsNumbersAsText(codec));
    assertThat(
            List.<Codec<?>>of(
                Codec.strings(),
                Codec.bytes(),
                Codec.ordered(Long.class),
                Codec.asText(UUID.class, UUID::fromString),
                Codec.of(
                    Short.class,
                    number -> ByteBuffer.allocate(2).putShort(number).array(),
                    bytes -> ByteBuffer.wrap(bytes).getShort())))
        .noneMatch(codec -> MapBounds.sortsNumbersAsText(codec));
  }
}
