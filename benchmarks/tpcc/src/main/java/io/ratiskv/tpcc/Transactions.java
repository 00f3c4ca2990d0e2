package io.ratiskv.tpcc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.ReadView;
import io.ratiskv.client.Tx;
import io.ratiskv.tpcc.Schema.ChildKey;
import io.ratiskv.tpcc.Schema.Customer;
import io.ratiskv.tpcc.Schema.District;
import io.ratiskv.tpcc.Schema.DistrictKey;
import io.ratiskv.tpcc.Schema.History;
import io.ratiskv.tpcc.Schema.IdKey;
import io.ratiskv.tpcc.Schema.Item;
import io.ratiskv.tpcc.Schema.Line;
import io.ratiskv.tpcc.Schema.Order;
import io.ratiskv.tpcc.Schema.RowKey;
import io.ratiskv.tpcc.Schema.StockKey;
import io.ratiskv.tpcc.Schema.Warehouse;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One attempt of each of the five transactions. Each returns what its terminal would display. */
record Transactions(Schema db, boolean batched) {
  record Wanted(StockKey stock, int quantity) {}

  /** Identifies a customer. If {@code byName} is set, the key's id is a last name. */
  record Lookup(RowKey key, boolean byName) {}

  /** Rolls a New-Order back. */
  static final class UnknownItemException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  long newOrder(Tx tx, RowKey buyer, List<Wanted> basket) {
    IdKey home = new IdKey(buyer.warehouse());
    if (batched) {
      tx.fetch(
          db.warehouses.rows(List.of(home)),
          db.districts.rows(List.of(buyer.districtKey())),
          db.customers.rows(List.of(buyer)),
          db.items.rows(basket.stream().map(each -> new IdKey(each.stock().item())).toList()),
          db.stock.rows(basket.stream().map(Wanted::stock).toList()));
    }
    Warehouse warehouse = requireNonNull(db.warehouses.in(tx).get(home));
    District district =
        db.districts.update(
            tx,
            buyer.districtKey(),
            old -> new District(old.tax(), old.yearToDate(), old.nextOrder() + 1));
    Customer customer = requireNonNull(db.customers.in(tx).get(buyer));
    RowKey order = buyer.withId(district.nextOrder());
    db.orders.in(tx).put(order, new Order(buyer.id(), basket.size(), 0));
    db.ordersByCustomer.in(tx).put(buyer.child(order.id()), true);
    db.newOrders.in(tx).put(order, true);
    long total = 0;
    for (int i = 0; i < basket.size(); i++) {
      Wanted wanted = basket.get(i);
      Item item = db.items.in(tx).get(new IdKey(wanted.stock().item()));
      if (item == null) {
        throw new UnknownItemException();
      }
      db.stock.update(tx, wanted.stock(), old -> old.take(wanted.quantity()));
      long amount = item.price() * wanted.quantity();
      db.lines
          .in(tx)
          .put(order.child(i), new Line(wanted.stock(), wanted.quantity(), amount, false));
      total += amount;
    }
    return total * (100 - customer.discount()) * (100 + warehouse.tax() + district.tax()) / 10_000;
  }

  long payment(Tx tx, DistrictKey at, Lookup payer, long amount) {
    db.warehouses.update(
        tx, new IdKey(at.warehouse()), old -> new Warehouse(old.tax(), old.yearToDate() + amount));
    db.districts.update(
        tx, at, old -> new District(old.tax(), old.yearToDate() + amount, old.nextOrder()));
    RowKey key = find(tx, payer);
    Customer before =
        db.customers.update(
            tx,
            key,
            old -> new Customer(old.discount(), old.balance() - amount, old.payments() + 1));
    db.history.in(tx).put(key.child(before.payments()), new History(at, amount));
    return before.balance() - amount;
  }

  List<Object> orderStatus(ReadView view, Lookup buyer) {
    RowKey key = find(view, buyer);
    Customer customer = db.customers.get(view, key);
    ChildKey newest =
        db.ordersByCustomer.last(view, key.warehouse(), key.district(), key.id()).orElseThrow();
    RowKey order = key.withId(newest.number());
    return List.of(customer, db.orders.get(view, order), children(view, db.lines, order));
  }

  int delivery(Tx tx, int warehouse, int carrier) {
    int delivered = 0;
    for (int district = 0; district < Schema.DISTRICTS; district++) {
      Optional<RowKey> oldest = db.newOrders.first(tx, warehouse, district);
      if (oldest.isPresent()) {
        deliver(tx, oldest.get(), carrier);
        delivered++;
      }
    }
    return delivered;
  }

  private void deliver(Tx tx, RowKey key, int carrier) {
    db.newOrders.in(tx).delete(key);
    Order order = db.orders.update(tx, key, old -> new Order(old.customer(), old.lines(), carrier));
    List<Map.Entry<ChildKey, Line>> lines = children(tx, db.lines, key);
    for (Map.Entry<ChildKey, Line> each : lines) {
      Line line = each.getValue();
      db.lines
          .in(tx)
          .put(each.getKey(), new Line(line.stock(), line.quantity(), line.amount(), true));
    }
    long total = lines.stream().mapToLong(each -> each.getValue().amount()).sum();
    db.customers.update(
        tx,
        key.withId(order.customer()),
        old -> new Customer(old.discount(), old.balance() + total, old.payments()));
  }

  long stockLevel(ReadView view, DistrictKey at, int threshold) {
    RowKey next = new RowKey(at.warehouse(), at.district(), db.districts.get(view, at).nextOrder());
    return db.lines.scan(view, next.withId(next.id() - 20).child(0), next.child(0)).stream()
        .map(line -> new StockKey(at.warehouse(), line.getValue().stock().item()))
        .distinct()
        .filter(key -> db.stock.get(view, key).quantity() < threshold)
        .count();
  }

  private RowKey find(ReadView view, Lookup lookup) {
    if (!lookup.byName()) {
      return lookup.key();
    }
    var namesakes = children(view, db.customersByName, lookup.key());
    return lookup.key().withId(namesakes.get((namesakes.size() - 1) / 2).getKey().number());
  }

  private static <V> List<Map.Entry<ChildKey, V>> children(
      ReadView view, Table<ChildKey, V> table, RowKey parent) {
    return table.scan(view, parent.child(0), parent.child(Integer.MAX_VALUE));
  }
}
