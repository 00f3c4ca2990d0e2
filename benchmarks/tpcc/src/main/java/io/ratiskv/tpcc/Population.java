package io.ratiskv.tpcc;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tx;
import io.ratiskv.tpcc.Schema.Customer;
import io.ratiskv.tpcc.Schema.District;
import io.ratiskv.tpcc.Schema.DistrictKey;
import io.ratiskv.tpcc.Schema.IdKey;
import io.ratiskv.tpcc.Schema.Item;
import io.ratiskv.tpcc.Schema.Line;
import io.ratiskv.tpcc.Schema.Order;
import io.ratiskv.tpcc.Schema.RowKey;
import io.ratiskv.tpcc.Schema.Stock;
import io.ratiskv.tpcc.Schema.StockKey;
import io.ratiskv.tpcc.Schema.Warehouse;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** Writes the initial rows, which are the same in every run. All numbering starts at 0. */
final class Population {
  private static final int DELIVERED_ORDERS = Schema.CUSTOMERS * 7 / 10;
  private static final int CUSTOMERS_PER_COMMIT = 25;

  private final Random random = new Random(1);
  private final KvClient kv;
  private final Schema db;

  Population(KvClient kv, Schema db) {
    this.kv = kv;
    this.db = db;
  }

  void load(int warehouses) {
    kv.deleteRange(KeyRange.prefix(Schema.PREFIX));
    Map<IdKey, Item> items = new HashMap<>();
    for (int item = 0; item < Schema.ITEMS; item++) {
      items.put(new IdKey(item), new Item(random.nextInt(100, 10_001)));
    }
    db.items.map().putAll(items);
    IntStream.range(0, warehouses).forEach(this::loadWarehouse);
  }

  private void loadWarehouse(int warehouse) {
    db.warehouses.map().set(new IdKey(warehouse), new Warehouse(random.nextInt(21), 0));
    Map<StockKey, Stock> stock = new HashMap<>();
    for (int item = 0; item < Schema.ITEMS; item++) {
      stock.put(new StockKey(warehouse, item), new Stock(random.nextInt(10, 101), 0, 0));
    }
    db.stock.map().putAll(stock);
    for (int district = 0; district < Schema.DISTRICTS; district++) {
      District row = new District(random.nextInt(21), 0, Schema.CUSTOMERS);
      db.districts.map().set(new DistrictKey(warehouse, district), row);
      for (int id = 0; id < Schema.CUSTOMERS; id += CUSTOMERS_PER_COMMIT) {
        loadCustomers(new RowKey(warehouse, district, id));
      }
    }
  }

  private void loadCustomers(RowKey first) {
    kv.transact(tx -> {
      for (int i = 0; i < CUSTOMERS_PER_COMMIT; i++) {
        addCustomerWithOrder(tx, first.withId(first.id() + i));
      }
      return true;
    });
  }

  private void addCustomerWithOrder(Tx tx, RowKey key) {
    boolean delivered = key.id() < DELIVERED_ORDERS;
    int lines = random.nextInt(5, 16);
    db.customers.in(tx).put(key, new Customer(random.nextInt(51), 0, 0));
    db.customersByName.in(tx).put(key.withId(key.id() % Schema.LAST_NAMES).child(key.id()), true);
    db.orders.in(tx).put(key, new Order(key.id(), lines, delivered ? 1 : 0));
    db.ordersByCustomer.in(tx).put(key.child(key.id()), true);
    if (!delivered) {
      db.newOrders.in(tx).put(key, true);
    }
    for (int line = 0; line < lines; line++) {
      StockKey stock = new StockKey(key.warehouse(), random.nextInt(Schema.ITEMS));
      long amount = delivered ? 0 : random.nextInt(1, 1_000_000);
      db.lines.in(tx).put(key.child(line), new Line(stock, 5, amount, delivered));
    }
  }
}
