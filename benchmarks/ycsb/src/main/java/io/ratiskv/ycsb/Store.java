package io.ratiskv.ycsb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One shared client. Each call blocks, is linearizable, and throws if it fails. Thread-safe. */
interface Store {
  /** Returns the row of a key, or null if there is none. */
  @Nullable Row get(String key);

  void put(Row row);

  void delete(String key);

  /** Returns the first rows from a key (inclusive) to another (exclusive). */
  List<Row> scan(String from, String end, int limit);
}
