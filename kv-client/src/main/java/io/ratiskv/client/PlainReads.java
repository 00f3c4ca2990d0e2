package io.ratiskv.client;

import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The keys that plain calls have read during one attempt, as 64-bit hashes, and the versions that
 * they saw. It keeps as many of the latest keys as a transaction could read, separately for gets
 * and scans, so that a long scan displaces no get. Thread-safe, because other threads may receive
 * the entries of a scan.
 */
final class PlainReads {
  /** Ignores all keys. */
  static final PlainReads UNCHECKED = new PlainReads();

  /**
   * The lowest and the highest version that plain calls saw of a key; 0 stands for a missing key.
   */
  private record Versions(long lowest, long highest) {
    static final Versions NONE = new Versions(Long.MAX_VALUE, 0);

    static Versions of(long version) {
      return new Versions(version, version);
    }

    Versions and(Versions other) {
      return new Versions(Math.min(lowest, other.lowest), Math.max(highest, other.highest));
    }
  }

  /** Guarded by this object, as is the next field. */
  private final Map<Long, Versions> requested = new LinkedHashMap<>();

  private final Map<Long, Versions> scanned = new LinkedHashMap<>();

  /** Records the keys of a get, whether or not they exist. */
  void addKeys(List<ByteString> keys) {
    if (this != UNCHECKED) {
      keys.forEach(key -> add(requested, key, Versions.NONE));
    }
  }

  /** Records a key that a plain call has read, with its version. */
  void addVersion(ByteString key, long version) {
    if (this != UNCHECKED) {
      add(requested, key, Versions.of(version));
    }
  }

  /** Records the result of a get, and returns it. */
  GetResult addResult(ByteString key, GetResult result) {
    addVersion(key, result.version());
    return result;
  }

  /** Records the results of a get, one for each key, and returns them. */
  List<GetResult> addResults(List<ByteString> keys, List<GetResult> results) {
    for (int i = 0; i < keys.size(); i++) {
      addVersion(keys.get(i), results.get(i).version());
    }
    return results;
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
      // A list of keys has no value that could be outdated, and a buffered write has no version.
      boolean hasStoredValue = !entry.valueBytes().isEmpty() && entry.version() != 0;
      add(scanned, entry.keyBytes(), hasStoredValue ? Versions.of(entry.version()) : Versions.NONE);
    }
    return entry;
  }

  private synchronized void add(Map<Long, Versions> hashes, ByteString key, Versions seen) {
    Long hash = hash(key);
    Versions earlier = hashes.remove(hash);
    hashes.put(hash, earlier == null ? seen : earlier.and(seen));
    if (hashes.size() > Limits.MAX_CHECKED_KEYS) {
      hashes.remove(hashes.keySet().iterator().next());
    }
  }

  synchronized boolean contains(ByteString key) {
    Long hash = hash(key);
    return requested.containsKey(hash) || scanned.containsKey(hash);
  }

  /**
   * Returns whether a plain call saw another version of a key than the transaction has read. A
   * newer version of an existing key does not count, because the commit is then certain to
   * conflict.
   */
  synchronized boolean disagreesWith(ByteString key, long version) {
    Long hash = hash(key);
    Versions seen =
        requested.getOrDefault(hash, Versions.NONE).and(scanned.getOrDefault(hash, Versions.NONE));
    return version == 0 ? seen.highest() > 0 : seen.lowest() < version;
  }

  /** Forgets the versions that the function's own plain write may replace. Their keys remain. */
  synchronized void forgetVersions(Operation write) {
    switch (write.getKind()) {
      case TRANSACTION -> {
        write.getTransaction().getThenList().forEach(this::forgetVersions);
        write.getTransaction().getOtherwiseList().forEach(this::forgetVersions);
      }
      case PUT, PUT_KEEPING_EXPIRY, APPEND, INCREMENT, DELETE -> {
        Long hash = hash(write.getKey());
        requested.replace(hash, Versions.NONE);
        scanned.replace(hash, Versions.NONE);
      }
      case DELETE_RANGE -> {
        // A hash does not reveal whether its key is in the range.
        requested.replaceAll((hash, seen) -> Versions.NONE);
        scanned.replaceAll((hash, seen) -> Versions.NONE);
      }
      default -> {}
    }
  }

  private static long hash(ByteString key) {
    return Fingerprint.of(key.toByteArray(), 0, key.size());
  }
}
