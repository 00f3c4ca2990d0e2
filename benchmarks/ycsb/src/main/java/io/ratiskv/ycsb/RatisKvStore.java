package io.ratiskv.ycsb;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Ratis KV through its blocking client, with the default settings. */
final class RatisKvStore implements Store {
  private final KvClient kv;

  RatisKvStore(String... endpoints) {
    kv = KvClient.builder().endpoints(endpoints).build();
  }

  @Override
  public @Nullable Row get(String key) {
    GetResult result = kv.get(key);
    return result.found() ? new Row(key, result.value()) : null;
  }

  @Override
  public void put(Row row) {
    kv.put(row.key(), row.value());
  }

  @Override
  public void delete(String key) {
    kv.delete(key);
  }

  @Override
  public List<Row> scan(String from, String end, int limit) {
    try (Stream<Entry> entries = kv.scan(Scan.of(KeyRange.of(from, end)).limit(limit))) {
      return entries.map(entry -> new Row(entry.keyAsString(), entry.value())).toList();
    }
  }
}
