package io.ratiskv.tpcc;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.Tx;
import io.ratiskv.tpcc.Schema.DistrictKey;
import io.ratiskv.tpcc.Schema.RowKey;
import io.ratiskv.tpcc.Schema.StockKey;
import io.ratiskv.tpcc.Transactions.Lookup;
import io.ratiskv.tpcc.Transactions.Wanted;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/** Chooses transactions and their inputs, and runs one after another. Not thread-safe. */
final class Terminal implements Runnable {
  private final KvClient kv;
  private final Transactions work;
  private final Results results;
  private final int warehouses;
  private final int home;
  private final Random random;

  Terminal(int number, int warehouses, KvClient kv, Transactions work, Results results) {
    this.kv = kv;
    this.work = work;
    this.results = results;
    this.warehouses = warehouses;
    this.home = number % warehouses;
    this.random = new Random(number);
  }

  @Override
  public void run() {
    while (!results.isStopped()) {
      runOne();
    }
  }

  private void runOne() {
    DistrictKey at = new DistrictKey(home, random.nextInt(Schema.DISTRICTS));
    int percent = random.nextInt(100);
    if (percent < 45) {
      RowKey buyer = new RowKey(home, at.district(), random.nextInt(Schema.CUSTOMERS));
      List<Wanted> basket = basket();
      transact("New-Order", tx -> work.newOrder(tx, buyer, basket));
    } else if (percent < 88) {
      Lookup payer = customer(warehouse(15), at.district());
      long amount = random.nextInt(100, 500_001);
      transact("Payment", tx -> work.payment(tx, at, payer, amount));
    } else if (percent < 92) {
      Lookup buyer = customer(home, at.district());
      read("Order-Status", reads -> work.orderStatus(reads, buyer));
    } else if (percent < 96) {
      int carrier = random.nextInt(1, 11);
      transact("Delivery", tx -> work.delivery(tx, home, carrier));
    } else {
      int threshold = random.nextInt(10, 21);
      read("Stock-Level", reads -> work.stockLevel(reads, at, threshold));
    }
  }

  private List<Wanted> basket() {
    boolean rollsBack = random.nextInt(100) == 0;
    List<Wanted> basket = new ArrayList<>();
    for (int left = random.nextInt(5, 16); left > 0; left--) {
      int item = rollsBack && left == 1 ? Schema.ITEMS : random.nextInt(Schema.ITEMS);
      basket.add(new Wanted(new StockKey(warehouse(1), item), random.nextInt(1, 11)));
    }
    return basket;
  }

  private int warehouse(int percentRemote) {
    boolean isRemote = warehouses > 1 && random.nextInt(100) < percentRemote;
    return isRemote ? (home + random.nextInt(1, warehouses)) % warehouses : home;
  }

  private Lookup customer(int warehouse, int district) {
    boolean byName = random.nextInt(100) < 60;
    int id = random.nextInt(byName ? Schema.LAST_NAMES : Schema.CUSTOMERS);
    return new Lookup(new RowKey(warehouse, district, id), byName);
  }

  private void transact(String type, Function<Tx, Object> attempt) {
    measure(type, attempt, kv::transact);
  }

  private void read(String type, Function<ReadView, Object> attempt) {
    measure(type, attempt, kv::read);
  }

  private <T> void measure(
      String type, Function<T, Object> attempt, Consumer<Function<T, Object>> runner) {
    AtomicInteger attempts = new AtomicInteger();
    long start = System.nanoTime();
    boolean timedOut = false;
    try {
      runner.accept(handle -> {
        attempts.incrementAndGet();
        return attempt.apply(handle);
      });
    } catch (Transactions.UnknownItemException expected) {
      // TPC-C counts the rollback as a completed transaction.
    } catch (DeadlineExceededException e) {
      timedOut = true;
    }
    results.add(type, attempts.get(), System.nanoTime() - start, timedOut);
  }
}
