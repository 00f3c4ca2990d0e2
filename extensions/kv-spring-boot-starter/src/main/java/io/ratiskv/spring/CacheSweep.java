package io.ratiskv.spring;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Measures the caches under a prefix, and evicts the least recently written entries. Its memory use
 * does not depend on the number of entries. Single-use, and not thread-safe.
 */
final class CacheSweep {
  /** The prefix of internal keys. Cache names are URL-encoded, so none can start with it. */
  static final String BOOKKEEPING = "!";

  private static final int MAX_AGE_GROUPS = 4_096;
  private static final int DELETES_PER_WRITE = 200;

  private final KvClient kv;
  private final String prefix;

  /** A histogram of entry sizes by age. Its key is the version shifted right by {@link #shift}. */
  private NavigableMap<Long, Long> bytesByAge = new TreeMap<>();

  private int shift;

  /**
   * The result of a sweep.
   *
   * @param bytes the size of the remaining entries, excluding those written during the sweep
   */
  record Result(long bytes, long evictedKeys) {}

  CacheSweep(KvClient kv, String prefix) {
    this.kv = kv;
    this.prefix = prefix;
  }

  Result trimTo(long targetBytes) {
    try (Stream<Entry> entries = scan(Scan.of(KeyRange.prefix(prefix)))) {
      entries.forEach(this::count);
    }
    long bytes = bytesByAge.values().stream().mapToLong(Long::longValue).sum();
    long newestEvicted = -1;
    for (Map.Entry<Long, Long> group : bytesByAge.entrySet()) {
      if (bytes <= targetBytes) {
        break;
      }
      bytes -= group.getValue();
      newestEvicted = group.getKey();
    }
    return new Result(bytes, newestEvicted < 0 ? 0 : evictUpTo(newestEvicted));
  }

  private Stream<Entry> scan(Scan scan) {
    return kv.scan(scan).filter(entry -> !entry.keyAsString().startsWith(prefix + BOOKKEEPING));
  }

  private void count(Entry entry) {
    long bytes = CacheBudget.size(entry.key(), entry.value());
    bytesByAge.merge(entry.version() >> shift, bytes, Long::sum);
    while (bytesByAge.size() > MAX_AGE_GROUPS) {
      NavigableMap<Long, Long> coarser = new TreeMap<>();
      bytesByAge.forEach((age, sum) -> coarser.merge(age >> 1, sum, Long::sum));
      bytesByAge = coarser;
      shift++;
    }
  }

  private long evictUpTo(long age) {
    long evicted = 0;
    try (Stream<Entry> keys = scan(Scan.of(KeyRange.prefix(prefix)).keysOnly())) {
      Iterator<Entry> old = keys.filter(entry -> (entry.version() >> shift) <= age).iterator();
      while (old.hasNext()) {
        Transaction deletes = new Transaction();
        for (int i = 0; i < DELETES_PER_WRITE && old.hasNext(); i++) {
          deletes.delete(old.next().key());
          evicted++;
        }
        var _ = kv.commit(deletes);
      }
    }
    return evicted;
  }
}
