package io.ratiskv.ycsb;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * The YCSB binding. A record is the key {@code TABLE/KEY}, and an update replaces the whole record.
 * A failed call throws, because YCSB would count an error status as throughput. Thread-safe.
 */
public final class Binding extends DB {
  /** YCSB's own client creates a binding for each thread. They share one store until it exits. */
  private static final Map<String, Store> SHARED = new ConcurrentHashMap<>();

  private @Nullable Store store;

  /** Creates a binding for YCSB's own client, which then calls {@link #init}. */
  public Binding() {}

  Binding(Store store) {
    this.store = store;
  }

  /** Connects to the comma-separated addresses in the property {@code ratiskv.endpoints}. */
  @Override
  public void init() throws DBException {
    String endpoints = getProperties().getProperty("ratiskv.endpoints");
    if (endpoints == null) {
      throw new DBException("set ratiskv.endpoints, for example to 127.0.0.1:7001");
    }
    if (!Boolean.parseBoolean(getProperties().getProperty("writeallfields"))) {
      throw new DBException("set writeallfields=true, because an update replaces the whole record");
    }
    store = SHARED.computeIfAbsent(endpoints, all -> new RatisKvStore(all.split(",", -1)));
  }

  private Store store() {
    return requireNonNull(store, "init() was not called");
  }

  /** Returns the prefix of a table's keys. */
  static String start(String table) {
    return table + '/';
  }

  /** Returns the first key after a table. */
  static String end(String table) {
    return table + (char) ('/' + 1);
  }

  @Override
  public Status read(
      String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
    Row row = store().get(start(table) + key);
    if (row == null) {
      return Status.NOT_FOUND;
    }
    row.decode(fields, result);
    return Status.OK;
  }

  @Override
  @SuppressWarnings("NonApiType") // the signature is YCSB's
  public Status scan(
      String table,
      String key,
      int limit,
      @Nullable Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    for (Row row : store().scan(start(table) + key, end(table), limit)) {
      HashMap<String, ByteIterator> record = new HashMap<>();
      row.decode(fields, record);
      result.add(record);
    }
    return Status.OK;
  }

  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    store().put(Row.encode(start(table) + key, values));
    return Status.OK;
  }

  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    return insert(table, key, values);
  }

  @Override
  public Status delete(String table, String key) {
    store().delete(start(table) + key);
    return Status.OK;
  }
}
