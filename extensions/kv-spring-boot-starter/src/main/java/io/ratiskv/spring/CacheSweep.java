package io.ratiskv.spring;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import java.util.Iterator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Measures the caches under a prefix, and evicts first the oldest placeholders, and then the least
 * recently written entries. Its memory use does not depend on the number of entries.
 */
record CacheSweep(KvClient kv, String prefix) {
  /** The prefix of internal keys. Cache names are URL-encoded, so none can start with it. */
  static final String BOOKKEEPING = "!";

  /**
   * The share of the target size that the newest placeholders keep. Those of the loads in progress
   * are among them, and a load that loses its placeholder is not cached.
   */
  private static final double PLACEHOLDER_SHARE = 0.05;

  private static final int DELETES_PER_WRITE = 200;

  /**
   * The result of a sweep.
   *
   * @param bytes the size of the remaining entries, excluding those written during the sweep
   */
  record Result(long bytes, long evictedKeys) {}

  Result trimTo(long targetBytes) {
    Scan all = Scan.of(KeyRange.prefix(prefix));
    SizesByAge placeholders = new SizesByAge();
    SizesByAge values = new SizesByAge();
    try (Stream<Entry> entries = scan(all)) {
      entries.forEach(entry ->
          (CacheEntries.isPlaceholder(entry.value()) ? placeholders : values)
              .add(entry.version(), CacheBudget.size(entry.key(), entry.value())));
    }
    long reserve = (long) (targetBytes * PLACEHOLDER_SHARE);
    long placeholdersEnd = placeholders.trimTo(Math.max(reserve, targetBytes - values.bytes()));
    long end = values.trimTo(targetBytes - placeholders.bytes());
    long evicted = 0;
    if (placeholdersEnd > end) {
      evicted =
          evict(
              all,
              entry ->
                  entry.version() < end
                      || (entry.version() < placeholdersEnd
                          && CacheEntries.isPlaceholder(entry.value())));
    } else if (end > 0) {
      evicted = evict(all.keysOnly(), entry -> entry.version() < end);
    }
    return new Result(placeholders.bytes() + values.bytes(), evicted);
  }

  private Stream<Entry> scan(Scan scan) {
    return kv.scan(scan).filter(entry -> !entry.keyAsString().startsWith(prefix + BOOKKEEPING));
  }

  private long evict(Scan scan, Predicate<Entry> isEvicted) {
    long evicted = 0;
    try (Stream<Entry> entries = scan(scan)) {
      Iterator<Entry> old = entries.filter(isEvicted).iterator();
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
