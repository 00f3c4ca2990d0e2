package io.ratiskv.manual;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import io.ratiskv.client.Fetched;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.LeaseEndedException;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Tx;
import io.ratiskv.json.Jackson2Codec;
import io.ratiskv.recipes.KvLog;
import io.ratiskv.recipes.KvTypedQueue;
import io.ratiskv.recipes.KvWorkQueue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** The code of {@code docs/data-modelling.md}. */
final class Shop {
  record Customer(String email, long credit) {}

  record OrderKey(long customer, Instant placed, UUID id) {}

  record Order(String item, long cents) {}

  record Payment(long customer, long cents) {}

  record Hold(String item, long count) {}

  final KvMap<Long, Customer> customers;
  final KvMap<OrderKey, Order> orders;
  final KvMap<String, Long> prices;
  final KvMap<String, Long> stock;
  final KvMap<String, Long> idsByEmail;
  final KvTypedQueue<OrderKey> outbox;
  final KvTypedQueue<Long> cleanups;
  final KvLog<Payment> payments;
  final KvMap<Long, Long> totals;
  final KvTypedQueue<Hold> timeouts;
  private final KvClient kv;

  Shop(KvClient kv) {
    this.kv = kv;
    ObjectMapper json = new ObjectMapper().findAndRegisterModules();
    customers =
        KvMap.of(
            kv,
            "shop/customers/",
            Codec.ordered(Long.class),
            Jackson2Codec.of(json, Customer.class));
    orders =
        KvMap.of(
            kv, "shop/orders/", Codec.ordered(OrderKey.class), Jackson2Codec.of(json, Order.class));
    prices = KvMap.of(kv, "shop/prices/", Codec.strings(), Codec.longs());
    stock = KvMap.of(kv, "shop/stock/", Codec.strings(), Codec.longs());
    idsByEmail = KvMap.of(kv, "shop/ids-by-email/", Codec.strings(), Codec.longs());
    outbox =
        new KvWorkQueue(kv, "shop/outbox", Duration.ofSeconds(10))
            .typed(Codec.ordered(OrderKey.class));
    cleanups = new KvWorkQueue(kv, "shop/cleanups", Duration.ofSeconds(10)).typed(Codec.longs());
    payments = new KvLog<>(kv, "shop/payments", Jackson2Codec.of(json, Payment.class));
    totals = KvMap.of(kv, "shop/totals/", Codec.ordered(Long.class), Codec.longs());
    timeouts =
        new KvWorkQueue(kv, "shop/timeouts", Duration.ofSeconds(10))
            .typed(Jackson2Codec.of(json, Hold.class));
  }

  void deposit(long id, long cents) {
    kv.transact(tx -> {
      Customer old = requireNonNull(tx.map(customers).get(id), "unknown customer");
      tx.map(customers).put(id, new Customer(old.email(), old.credit() + cents));
      payments.append(tx, new Payment(id, cents));
      return null;
    });
  }

  void sumPayments() throws InterruptedException {
    payments.consume(
        "totals",
        100,
        (tx, items) -> {
          for (KvLog.Item<Payment> item : items) {
            Payment payment = item.value();
            tx.map(totals).increment(payment.customer(), payment.cents());
          }
        });
  }

  void hold(String cart, Hold hold, Instant until) {
    kv.transact(tx -> {
      if (timeouts.due(tx, cart).isEmpty()) {
        tx.map(stock).increment(hold.item(), -hold.count(), 0, Long.MAX_VALUE);
        timeouts.schedule(tx, cart, hold, until);
      }
      return null;
    });
  }

  boolean checkOut(String cart) {
    return kv.transact(tx -> timeouts.cancel(tx, cart));
  }

  void releaseNext() throws InterruptedException {
    try (KvTypedQueue.Job<Hold> job = timeouts.take()) {
      kv.transact(tx -> {
        job.finish(tx);
        tx.map(stock).increment(job.value().item(), job.value().count());
        return null;
      });
    } catch (LeaseEndedException e) {
      // The checkout came first, or another worker has the job now.
    }
  }

  static void deleteRange(Tx tx, KeyRange range) {
    tx.scan(Scan.of(range).keysOnly()).forEach(entry -> tx.delete(entry.key()));
  }

  boolean reserve(String item, long count, long customer) {
    try {
      return kv.transact(tx -> {
        tx.map(stock).increment(item, -count, 0, Long.MAX_VALUE);
        tx.increment("shop/reserved/" + customer, count, 0, 100);
        return true;
      });
    } catch (RefusedException e) {
      if (e.code() != RefusedException.Code.OUT_OF_BOUNDS) {
        throw e;
      }
      return false;
    }
  }

  boolean setEmail(long id, String email) {
    return kv.transact(tx -> {
      Long owner = tx.map(idsByEmail).get(email);
      if (owner != null) {
        return owner == id;
      }
      Customer old = tx.map(customers).get(id);
      if (old != null) {
        tx.map(idsByEmail).delete(old.email());
      }
      tx.map(idsByEmail).put(email, id);
      tx.map(customers).put(id, new Customer(email, old == null ? 0 : old.credit()));
      return true;
    });
  }

  Optional<Map.Entry<OrderKey, Order>> newestOrder(ReadView view, long customer) {
    return view.map(orders).select(customer).descending().first();
  }

  List<Map.Entry<OrderKey, Order>> page(long customer, OrderKey lastSeen) {
    return orders.select(customer).descending().after(lastSeen).limit(20).list();
  }

  boolean placeOrder(OrderKey key, String item) {
    return kv.transact(tx -> {
      Fetched rows = tx.fetch(orders.key(key), customers.key(key.customer()), prices.key(item));
      if (rows.get(orders, key) != null) {
        return true;
      }
      Customer customer = rows.get(customers, key.customer());
      Long price = rows.get(prices, item);
      if (customer == null || price == null || customer.credit() < price) {
        return false;
      }
      tx.map(customers)
          .put(key.customer(), new Customer(customer.email(), customer.credit() - price));
      tx.map(orders).put(key, new Order(item, price));
      outbox.add(tx, key);
      return true;
    });
  }

  void publishNext(Consumer<OrderKey> broker) throws InterruptedException {
    try (KvTypedQueue.Job<OrderKey> job = outbox.take()) {
      broker.accept(job.value());
      job.finish();
    }
  }

  void deleteCustomer(long id) {
    kv.transact(tx -> {
      Customer old = tx.map(customers).get(id);
      if (old != null) {
        tx.map(customers).delete(id);
        tx.map(idsByEmail).delete(old.email());
        cleanups.add(tx, id);
      }
      return null;
    });
  }

  void cleanUpNext() throws InterruptedException {
    try (KvTypedQueue.Job<Long> job = cleanups.take()) {
      kv.deleteRange(orders.select(job.value()).range());
      job.finish();
    }
  }

  long creditAndSales() {
    return kv.withTimeout(Duration.ofMinutes(1))
        .read(view ->
            view.map(customers).stream().mapToLong(row -> row.getValue().credit()).sum()
                + view.map(orders).stream().mapToLong(row -> row.getValue().cents()).sum());
  }
}
