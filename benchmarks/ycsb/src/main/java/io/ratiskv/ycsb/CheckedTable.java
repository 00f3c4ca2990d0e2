package io.ratiskv.ycsb;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One table of a store, with the checks that YCSB lacks. It relies on the workloads, which start
 * each read and scan at an existing key. A wrong result throws {@link IllegalStateException}.
 */
final class CheckedTable implements Store {
  private static final int PAGE_ROWS = 1000;

  private final Store store;
  private final String table;
  private final Set<String> written = ConcurrentHashMap.newKeySet();
  private final AtomicReference<String> greatestKey = new AtomicReference<>("");

  CheckedTable(Store store, String table) {
    this.store = store;
    this.table = table;
  }

  @Override
  public Row get(String key) {
    Row row = store.get(key);
    if (row == null) {
      throw new IllegalStateException(key + " is missing");
    }
    return row;
  }

  @Override
  public void put(Row row) {
    store.put(row);
    if (written.add(row.key())) {
      greatestKey.accumulateAndGet(row.key(), (a, b) -> a.compareTo(b) > 0 ? a : b);
    }
  }

  @Override
  public void delete(String key) {
    throw new UnsupportedOperationException("no core workload deletes a record");
  }

  @Override
  public List<Row> scan(String from, String end, int limit) {
    String greatest = greatestKey.get();
    List<Row> rows = store.scan(from, end, limit);
    String last = "";
    for (Row row : rows) {
      if (last.isEmpty() ? !row.key().equals(from) : row.key().compareTo(last) <= 0) {
        throw new IllegalStateException(row.key() + " is out of place in the scan from " + from);
      }
      last = row.key();
    }
    if (rows.size() > limit || (rows.size() < limit && last.compareTo(greatest) < 0)) {
      throw new IllegalStateException(
          "the scan from %s has %d rows instead of %d".formatted(from, rows.size(), limit));
    }
    return rows;
  }

  /** Checks that the idle table has exactly the written keys, intact. Returns their number. */
  int verify() {
    Set<String> missing = new HashSet<>(written);
    String from = Binding.start(table);
    List<Row> page;
    do {
      page = store.scan(from, Binding.end(table), PAGE_ROWS);
      for (Row row : page) {
        row.decode(null, new HashMap<>());
        if (!missing.remove(row.key())) {
          throw new IllegalStateException(row.key() + " exists, but was never written");
        }
        from = row.key() + '\0';
      }
    } while (page.size() == PAGE_ROWS);
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          missing.size() + " keys are missing, such as " + missing.iterator().next());
    }
    return written.size();
  }
}
