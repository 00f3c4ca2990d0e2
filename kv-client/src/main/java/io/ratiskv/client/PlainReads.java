package io.ratiskv.client;

import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The keys that plain calls have read during one attempt, as 64-bit hashes. It keeps as many of the
 * latest keys as a transaction could read, separately for gets and scans, so that a long scan
 * displaces no get. Thread-safe, because other threads may receive the entries of a scan.
 */
final class PlainReads {
  /** Ignores all keys. */
  static final PlainReads UNCHECKED = new PlainReads();

  /** Guarded by this object, as is the next field. */
  private final Set<Long> requested = new LinkedHashSet<>();

  private final Set<Long> scanned = new LinkedHashSet<>();

  /** Records the keys of a get, whether or not they exist. */
  void addKeys(List<ByteString> keys) {
    if (this != UNCHECKED) {
      keys.forEach(key -> add(requested, key));
    }
  }

  /** Records the entries that a scan has found, and returns them. */
  List<Entry> addEntries(List<Entry> entries) {
    if (this != UNCHECKED) {
      // The earlier entries would only be displaced.
      int first = Math.max(0, entries.size() - Limits.MAX_CHECKED_KEYS);
      entries.subList(first, entries.size()).forEach(this::addEntry);
    }
    return entries;
  }

  /** Records an entry that a scan has found, and returns it. */
  Entry addEntry(Entry entry) {
    if (this != UNCHECKED) {
      add(scanned, entry.keyBytes());
    }
    return entry;
  }

  private synchronized void add(Set<Long> hashes, ByteString key) {
    Long hash = hash(key);
    hashes.remove(hash);
    hashes.add(hash);
    if (hashes.size() > Limits.MAX_CHECKED_KEYS) {
      hashes.remove(hashes.iterator().next());
    }
  }

  synchronized boolean contains(ByteString key) {
    Long hash = hash(key);
    return requested.contains(hash) || scanned.contains(hash);
  }

  private static long hash(ByteString key) {
    return Fingerprint.of(key.toByteArray(), 0, key.size());
  }
}
