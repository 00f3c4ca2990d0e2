package io.ratiskv.tpcc;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.json.Jackson2Codec;

/** The nine tables and two indexes. Money is in cents, and rates are in percent. */
final class Schema {
  static final String PREFIX = "tpcc/";
  static final int ITEMS = 1_000;
  static final int DISTRICTS = 10;
  static final int CUSTOMERS = 100;
  static final int LAST_NAMES = CUSTOMERS / 3;

  private static final ObjectMapper JSON = new ObjectMapper();

  record IdKey(int id) {}

  record StockKey(int warehouse, int item) {}

  record DistrictKey(int warehouse, int district) {}

  /** A customer or an order. */
  record RowKey(int warehouse, int district, int id) {
    RowKey withId(int other) {
      return new RowKey(warehouse, district, other);
    }

    ChildKey child(int number) {
      return new ChildKey(warehouse, district, id, number);
    }

    DistrictKey districtKey() {
      return new DistrictKey(warehouse, district);
    }
  }

  /** An order's line, a customer's order or payment, or a last name's customer. */
  record ChildKey(int warehouse, int district, int parent, int number) {
    RowKey parentKey() {
      return new RowKey(warehouse, district, parent);
    }
  }

  record Item(long price) {}

  record Stock(int quantity, long sold, int orders) {
    Stock take(int count) {
      int left = quantity - count;
      return new Stock(left < 10 ? left + 91 : left, sold + count, orders + 1);
    }
  }

  record Warehouse(int tax, long yearToDate) {}

  record District(int tax, long yearToDate, int nextOrder) {}

  record Customer(int discount, long balance, int payments) {}

  record History(DistrictKey paidAt, long amount) {}

  /** The carrier is 0 until the order is delivered. */
  record Order(int customer, int lines, int carrier) {}

  record Line(StockKey stock, int quantity, long amount, boolean delivered) {}

  final Table<IdKey, Item> items;
  final Table<StockKey, Stock> stock;
  final Table<IdKey, Warehouse> warehouses;
  final Table<DistrictKey, District> districts;
  final Table<RowKey, Customer> customers;
  final Table<ChildKey, Boolean> customersByName;
  final Table<ChildKey, History> history;
  final Table<RowKey, Order> orders;
  final Table<ChildKey, Boolean> ordersByCustomer;
  final Table<RowKey, Boolean> newOrders;
  final Table<ChildKey, Line> lines;

  Schema(KvClient kv) {
    Codec<RowKey> rows = Codec.ordered(RowKey.class);
    Codec<ChildKey> children = Codec.ordered(ChildKey.class);
    items = table(kv, "items", Codec.ordered(IdKey.class), Item.class);
    stock = table(kv, "stock", Codec.ordered(StockKey.class), Stock.class);
    warehouses = table(kv, "warehouses", Codec.ordered(IdKey.class), Warehouse.class);
    districts = table(kv, "districts", Codec.ordered(DistrictKey.class), District.class);
    customers = table(kv, "customers", rows, Customer.class);
    customersByName = table(kv, "customers-by-name", children, Boolean.class);
    history = table(kv, "history", children, History.class);
    orders = table(kv, "orders", rows, Order.class);
    ordersByCustomer = table(kv, "orders-by-customer", children, Boolean.class);
    newOrders = table(kv, "new-orders", rows, Boolean.class);
    lines = table(kv, "lines", children, Line.class);
  }

  private static <K, V> Table<K, V> table(KvClient kv, String name, Codec<K> keys, Class<V> row) {
    String prefix = PREFIX + name + "/";
    return new Table<>(KvMap.of(kv, prefix, keys, Jackson2Codec.of(JSON, row)));
  }
}
