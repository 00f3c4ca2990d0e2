package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ratiskv.client.RefusedException.Code;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class BoundedIncrementTest {
  @AutoClose private final FakeCluster cluster = new FakeCluster(1);
  @AutoClose private final KvClient kv = client();
  @AutoClose private final KvClient rival = client();
  private final AtomicInteger attempts = new AtomicInteger();

  private KvClient client() {
    return KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  /** Returns why the transaction was refused; null if it has committed. */
  private RefusedException refusalOf(Consumer<Tx> function) {
    return catchThrowableOfType(
        RefusedException.class,
        () ->
            kv.transact(tx -> {
              attempts.incrementAndGet();
              function.accept(tx);
              return null;
            }));
  }

  @Test
  void concurrentSalesTakeExactlyTheStockWithoutARetry() {
    KvMap<String, Long> stock = KvMap.of(kv, "stock/", Codec.strings(), Codec.longs());
    stock.withExpiry(Expiry.after(Duration.ofHours(1))).set("pears", 5L);
    Consumer<Tx> sale =
        tx -> {
          tx.map(stock).increment("pears", -1, 0, Long.MAX_VALUE);
          tx.increment("sold", 1);
        };

    var sales =
        Stream.generate(() ->
                CompletableFuture.supplyAsync(
                    () -> refusalOf(sale), task -> new Thread(task).start()))
            .limit(12)
            .toList();

    assertThat(sales.stream().map(CompletableFuture::join).filter(refusal -> refusal != null))
        .hasSize(7)
        .allSatisfy(refusal -> {
          assertThat(refusal.code()).isEqualTo(Code.OUT_OF_BOUNDS);
          assertThat(refusal.outcome()).isEqualTo(Outcome.NOT_APPLIED);
          assertThat(refusal).hasMessageContainingAll("stock/pears", "minimum");
        });
    assertThat(attempts).hasValue(12);
    assertThat(kv.get("sold").valueAsString()).isEqualTo("5");
    assertThat(kv.get("stock/pears").expiresAfter()).isPresent();
  }

  @Test
  void aFailedBoundDoesNotHideAConflict() {
    kv.put("quota", "1");
    kv.put("used", "1");

    RefusedException refusal =
        refusalOf(tx -> {
          long quota = Long.parseLong(tx.get("quota").valueAsString());
          rival.put("quota", "2", If.value("1"));
          tx.increment("used", 1, 0, quota);
        });

    assertThat(refusal).isNull();
    assertThat(kv.get("used").valueAsString()).isEqualTo("2");
  }

  @Test
  void textIsNotANumberAndSumsBeyondSixtyFourBitsAreOutOfBounds() {
    kv.put("text", "many");
    kv.put("large", Long.toString(Long.MAX_VALUE));

    assertThat(refusalOf(tx -> tx.increment("text", 1, 0, 9)).code()).isEqualTo(Code.NOT_A_NUMBER);
    assertThat(refusalOf(tx -> tx.increment("large", 1, Long.MIN_VALUE, Long.MAX_VALUE)).code())
        .isEqualTo(Code.OUT_OF_BOUNDS);
    assertThat(refusalOf(tx -> tx.increment("large", Long.MIN_VALUE, 0, 9)).code())
        .isEqualTo(Code.OUT_OF_BOUNDS);
    assertThat(refusalOf(tx -> tx.increment("large", Long.MIN_VALUE, -1, -1))).isNull();
    assertThatThrownBy(() -> refusalOf(tx -> tx.increment("n", 1, 2, 1)))
        .hasMessageContaining("min must be");
  }

  @Test
  void anOpenTransactionIsRefusedAtItsCommit() {
    try (OpenTx tx = kv.begin()) {
      tx.increment("seats".getBytes(UTF_8), 2, 0, 2);
      tx.put("booking", "");
      rival.increment("seats", 1);

      assertThatThrownBy(tx::commit)
          .isInstanceOf(RefusedException.class)
          .hasMessageContainingAll("seats", "maximum");
    }
    assertThat(kv.get("booking").found()).isFalse();
  }

  @Slow
  @Test
  void randomTransactionsHaveTheEffectOfAModel() {
    long seed = TestSeed.next();
    Random random = new Random(seed);
    Map<String, Long> model = new HashMap<>();
    for (int round = 0; round < 150; round++) {
      Map<String, Long> next = new HashMap<>(model);
      List<Consumer<Tx>> steps = new ArrayList<>();
      boolean isWithin = true;
      for (int i = 0; i < 4; i++) {
        String key = random.nextBoolean() ? "a" : "b";
        long number = random.nextLong(-3, 4);
        long min = random.nextLong(-9, 1);
        long max = random.nextLong(0, 10);
        switch (random.nextInt(9)) {
          case 0 -> {
            next.put(key, number);
            steps.add(tx ->
                tx.put(key, Long.toString(number), min < -4 ? Expiry.keep() : Expiry.never()));
          }
          case 1 -> {
            next.remove(key);
            steps.add(tx -> tx.delete(key));
          }
          case 2 -> {
            next.merge(key, number, Long::sum);
            steps.add(tx -> tx.increment(key, number));
          }
          case 3 -> {
            if (next.getOrDefault(key, 1L) != 0 && Math.abs(next.getOrDefault(key, 0L)) < 100) {
              next.put(key, Long.parseLong((next.containsKey(key) ? next.get(key) : "") + "1"));
              steps.add(tx -> tx.append(key, "1"));
            }
          }
          case 4 -> {
            String expected = String.valueOf(next.get(key));
            steps.add(tx -> assertThat(tx.get(key).valueAsString("null")).isEqualTo(expected));
          }
          default -> {
            long sum = next.merge(key, number, Long::sum);
            isWithin &= min <= sum && sum <= max;
            steps.add(tx -> tx.increment(key, number, min, max));
          }
        }
      }

      RefusedException refusal = refusalOf(tx -> steps.forEach(step -> step.accept(tx)));

      assertThat(refusal == null).as("-Dseed=" + seed).isEqualTo(isWithin);
      model = isWithin ? next : model;
      for (String key : List.of("a", "b")) {
        assertThat(kv.get(key).valueAsString("null"))
            .as("-Dseed=" + seed)
            .isEqualTo(String.valueOf(model.get(key)));
      }
    }
  }
}
