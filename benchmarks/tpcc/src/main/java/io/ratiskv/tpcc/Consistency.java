package io.ratiskv.tpcc;

import io.ratiskv.client.ReadView;
import io.ratiskv.tpcc.Schema.DistrictKey;
import io.ratiskv.tpcc.Schema.RowKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/** Checks the consistency conditions, each as a sum over several tables that must be zero. */
final class Consistency {
  private enum Condition {
    /** A warehouse's total is that of its districts. */
    WAREHOUSE_TOTAL,
    /** A district's total is that of its payments. */
    DISTRICT_TOTAL,
    /** A district's orders are consecutive, from 0 up to its next number. */
    ORDER_NUMBERS,
    /** A district's new orders are consecutive, up to its next number. */
    NEW_ORDER_NUMBERS,
    /** The new orders are those without a carrier. */
    UNDELIVERED,
    /** An order has as many lines as it states. */
    LINES,
    /** The balances of a district's customers are their deliveries minus their payments. */
    BALANCES
  }

  private record Sum(Condition condition, Object subject) {}

  private final Map<Sum, Long> nonZero = new HashMap<>();
  private long rows;

  private Consistency() {}

  /**
   * Returns the number of rows checked.
   *
   * @throws IllegalStateException if a condition does not hold
   */
  static long check(Schema db, ReadView view) {
    Consistency check = new Consistency();
    check.addAll(db, view);
    if (!check.nonZero.isEmpty()) {
      throw new IllegalStateException(
          "the data is inconsistent: " + check.nonZero.entrySet().stream().limit(10).toList());
    }
    return check.rows;
  }

  private void addAll(Schema db, ReadView view) {
    Map<DistrictKey, Integer> nextOrders = new HashMap<>();
    Set<DistrictKey> withNewOrders = new HashSet<>();
    read(
        view,
        db.warehouses,
        (key, row) -> add(Condition.WAREHOUSE_TOTAL, key.id(), row.yearToDate()));
    read(
        view,
        db.districts,
        (key, row) -> {
          nextOrders.put(key, row.nextOrder());
          add(Condition.WAREHOUSE_TOTAL, key.warehouse(), -row.yearToDate());
          add(Condition.DISTRICT_TOTAL, key, row.yearToDate());
          expect(
              Condition.ORDER_NUMBERS,
              new RowKey(key.warehouse(), key.district(), 0),
              row.nextOrder());
        });
    read(
        view,
        db.customers,
        (key, row) -> add(Condition.BALANCES, key.districtKey(), row.balance()));
    read(
        view,
        db.history,
        (key, row) -> {
          add(Condition.DISTRICT_TOTAL, row.paidAt(), -row.amount());
          add(Condition.BALANCES, key.parentKey().districtKey(), row.amount());
        });
    read(
        view,
        db.orders,
        (key, row) -> {
          add(Condition.ORDER_NUMBERS, key, -1);
          add(Condition.UNDELIVERED, key, row.carrier() == 0 ? 1 : 0);
          add(Condition.LINES, key, row.lines());
        });
    read(
        view,
        db.newOrders,
        (key, row) -> {
          if (withNewOrders.add(key.districtKey())) {
            expect(Condition.NEW_ORDER_NUMBERS, key, nextOrders.getOrDefault(key.districtKey(), 0));
          }
          add(Condition.NEW_ORDER_NUMBERS, key, -1);
          add(Condition.UNDELIVERED, key, -1);
        });
    read(
        view,
        db.lines,
        (key, row) -> {
          add(Condition.LINES, key.parentKey(), -1);
          add(
              Condition.BALANCES,
              key.parentKey().districtKey(),
              row.delivered() ? -row.amount() : 0);
        });
  }

  private <K, V> void read(ReadView view, Table<K, V> table, BiConsumer<K, V> action) {
    view.map(table.map()).stream()
        .forEach(row -> {
          action.accept(row.getKey(), row.getValue());
          rows++;
        });
  }

  /** Requires one row for each number from that of the first key to the end, exclusive. */
  private void expect(Condition condition, RowKey first, int end) {
    IntStream.range(first.id(), end).forEach(id -> add(condition, first.withId(id), 1));
  }

  private void add(Condition condition, Object subject, long amount) {
    Sum sum = new Sum(condition, subject);
    if (nonZero.merge(sum, amount, Long::sum) == 0) {
      nonZero.remove(sum);
    }
  }
}
