package io.ratiskv.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.json.Jackson2Codec;
import io.ratiskv.manual.Shop.Customer;
import io.ratiskv.manual.Shop.Hold;
import io.ratiskv.manual.Shop.Order;
import io.ratiskv.manual.Shop.OrderKey;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.transaction.PseudoTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;

@Slow
@ExtendWith(KvClusterExtension.class)
class DataModellingTest {
  private static final Path PAGE = Path.of("../../docs/data-modelling.md");
  private static final Instant MORNING = Instant.parse("2026-05-01T09:30:00Z");
  private static final Executor NEW_THREAD = task -> new Thread(task).start();

  private static KvClient kv;
  private Shop shop;

  @EnableTransactionManagement
  static class Transactions {}

  @BeforeAll
  static void connect(KvClient client) {
    kv = client.withTimeout(Duration.ofMinutes(1));
  }

  @BeforeEach
  void openShop() {
    kv.deleteRange(KeyRange.prefix("shop/"));
    shop = new Shop(kv);
    shop.customers.set(42L, new Customer("anna@example.com", 1_000));
    shop.prices.set("pears", 30L);
  }

  private static OrderKey key(long customer, int millis) {
    return new OrderKey(customer, MORNING.plusMillis(millis), UUID.randomUUID());
  }

  @Test
  void thePageShowsOnlyCodeThatTheseTestsRun() throws IOException {
    StringBuilder code = new StringBuilder();
    for (String name : List.of("Shop", "NextDeploy", "PriceService")) {
      code.append(Files.readString(Path.of("src/test/java/io/ratiskv/manual", name + ".java")));
    }
    assertThat(Pattern.compile("(?s)```java(.*?)```").matcher(Files.readString(PAGE)).results())
        .isNotEmpty()
        .allSatisfy(
            block -> assertThat(code.toString()).containsIgnoringWhitespaces(block.group(1)));
  }

  @Test
  void anOrderHasTheKeyThatThePageShows() throws IOException {
    String start = "shop/orders/b42#2026-05-01T09:30:00.000000000Z#";
    OrderKey key = key(42, 0);
    shop.placeOrder(key, "pears");

    assertThat(kv.get(start + key.id()).found()).isTrue();
    assertThat(Files.readString(PAGE)).contains(start);
  }

  @Test
  void aReservationNeedsBothStockAndQuota() {
    shop.stock.set("pears", 150L);

    assertThat(shop.reserve("pears", 90, 42)).isTrue();
    assertThat(shop.reserve("pears", 11, 42)).isFalse();
    assertThat(shop.reserve("pears", 61, 43)).isFalse();
    assertThat(shop.stock).containsEntry("pears", 60L);
  }

  @Test
  void oneOfSeveralCustomersGetsAnAddressAndAChangeFreesIt() {
    var claims =
        IntStream.range(0, 8)
            .mapToObj(id -> CompletableFuture.supplyAsync(() -> shop.setEmail(id, "a"), NEW_THREAD))
            .toList();
    assertThat(claims.stream().map(CompletableFuture::join)).containsOnlyOnce(true);

    long owner = shop.idsByEmail.get("a");
    assertThat(shop.setEmail(owner, "b")).isTrue();
    assertThat(shop.idsByEmail).containsExactly(Map.entry("b", owner));
    assertThat(shop.customers).containsOnlyKeys(owner, 42L);
  }

  @Test
  void pagesAreNewestFirstAndANewOrderDoesNotShiftThem() {
    Order order = new Order("pears", 30);
    List<OrderKey> keys = IntStream.range(0, 25).mapToObj(i -> key(42, -500 * i)).toList();
    keys.forEach(key -> shop.orders.set(key, order));
    shop.orders.putAll(Map.of(key(4, 0), order, key(420, 0), order));

    assertThat(shop.page(42, null)).map(Map.Entry::getKey).isEqualTo(keys.subList(0, 20));
    OrderKey newest = key(42, 1);
    shop.orders.set(newest, order);
    assertThat(shop.page(42, keys.get(19))).map(Map.Entry::getKey).isEqualTo(keys.subList(20, 25));

    var inTransaction = kv.transact(tx -> shop.newestOrder(tx, 42));
    var inSnapshot = kv.read(view -> shop.newestOrder(view, 42));
    assertThat(inSnapshot).isEqualTo(inTransaction).contains(Map.entry(newest, order));
  }

  @Test
  void aRepeatedOrderHasOneEventWhichSurvivesABrokerFailure() throws InterruptedException {
    OrderKey key = key(42, 0);
    assertThat(shop.placeOrder(key, "pears")).isTrue();
    assertThat(shop.placeOrder(key, "pears")).isTrue();
    assertThat(shop.placeOrder(key(42, 1), "plums")).isFalse();

    assertThatThrownBy(() ->
            shop.publishNext(event -> {
              throw new IllegalStateException("the broker is down");
            }))
        .hasMessage("the broker is down");
    List<OrderKey> published = new ArrayList<>();
    shop.publishNext(published::add);

    assertThat(published).containsExactly(key);
    assertThat(shop.outbox.size()).isZero();
    assertThat(shop.customers.get(42L).credit()).isEqualTo(970);
  }

  @Test
  void aConsumerCountsEachPaymentOnce() {
    shop.deposit(42, 5);
    FutureTask<?> consumer =
        new FutureTask<>(() -> {
          shop.sumPayments();
          return null;
        });
    NEW_THREAD.execute(consumer);
    try {
      shop.deposit(42, 7);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> shop.payments.position("totals") == shop.payments.last());
    } finally {
      consumer.cancel(true);
    }

    assertThat(shop.totals).containsExactly(Map.entry(42L, 12L));
  }

  @Test
  void aHoldIsEitherCheckedOutOrReleased() throws InterruptedException {
    shop.stock.set("pears", 10L);
    shop.hold("paid", new Hold("pears", 3), MORNING);
    shop.hold("paid", new Hold("pears", 3), MORNING);
    shop.hold("abandoned", new Hold("pears", 4), MORNING);

    assertThat(shop.checkOut("paid")).isTrue();
    shop.releaseNext();

    assertThat(shop.checkOut("abandoned")).isFalse();
    assertThat(shop.stock).containsEntry("pears", 7L);
  }

  @Test
  void aTransactionSeesThatItHasDeletedARange() {
    KeyRange prices = KeyRange.prefix("shop/prices/");
    long left =
        kv.transact(tx -> {
          Shop.deleteRange(tx, prices);
          return tx.count(prices);
        });

    assertThat(left).isZero();
    assertThat(shop.prices).isEmpty();
  }

  @Test
  void aCustomerIsDeletedWithMoreOrdersThanATransactionCanHold() throws InterruptedException {
    Order order = new Order("pears", 30);
    shop.orders.putAll(
        IntStream.range(0, 9_000).boxed().collect(Collectors.toMap(i -> key(42, i), i -> order)));
    OrderKey other = key(420, 0);
    shop.orders.set(other, order);

    shop.deleteCustomer(42);
    assertThat(shop.placeOrder(key(42, 0), "pears")).isFalse();
    shop.cleanUpNext();

    assertThat(shop.orders).containsOnlyKeys(other);
    assertThat(shop.cleanups.size()).isZero();
  }

  @Test
  void theReportIsConstantWhileOrdersArePlaced() {
    var buyer =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 35).forEach(i -> shop.placeOrder(key(42, i), "pears")),
            NEW_THREAD);
    do {
      assertThat(shop.creditAndSales()).isEqualTo(1_000);
    } while (!buyer.isDone());
    buyer.join();

    long placed = kv.read(view -> view.map(shop.orders).select(42).from(MORNING).count());
    assertThat(placed).isEqualTo(33);
  }

  @Test
  void oldInstancesTolerateADeclaredFieldButRejectOrKeepOneThatIsSet() {
    var next = customers(new ObjectMapper(), NextDeploy.Customer.class);
    next.compute(42L, (id, old) -> new NextDeploy.Customer(old.email(), 5, old.phone()));
    assertThat(shop.customers.get(42L).credit()).isEqualTo(5);

    next.compute(42L, (id, old) -> new NextDeploy.Customer(old.email(), 5, "555"));
    assertThatThrownBy(() -> shop.customers.get(42L)).isInstanceOf(DecodingException.class);
    assertThat(next.get(42L).phone()).isEqualTo("555");

    var lenient = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    customers(lenient, Customer.class).compute(42L, (id, old) -> new Customer(old.email(), 6));
    assertThat(next.get(42L).phone()).isEqualTo("555");
  }

  private static <V> KvMap<Long, V> customers(ObjectMapper json, Class<V> type) {
    return KvMap.of(kv, "shop/customers/", Codec.ordered(Long.class), Jackson2Codec.of(json, type));
  }

  @Test
  void aSpringRollbackKeepsADirectWriteButSkipsTheListener() {
    PriceService.Database database =
        (item, cents) -> {
          shop.prices.set("written directly", cents);
          if (cents < 0) {
            throw new IllegalArgumentException("constraint violated");
          }
        };
    try (var spring = new AnnotationConfigApplicationContext()) {
      spring.register(Transactions.class, PseudoTransactionManager.class);
      spring.registerBean(
          PriceService.class, () -> new PriceService(spring, database, shop.prices));
      spring.refresh();
      PriceService service = spring.getBean(PriceService.class);

      assertThatThrownBy(() -> service.changePrice("pears", -1)).hasMessage("constraint violated");
      assertThat(shop.prices).containsEntry("pears", 30L).containsEntry("written directly", -1L);

      service.changePrice("pears", 40);
      assertThat(shop.prices).containsEntry("pears", 40L);
    }
  }
}
