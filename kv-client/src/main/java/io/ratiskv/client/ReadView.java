package io.ratiskv.client;

import java.util.List;
import java.util.stream.Stream;

/**
 * Reads that all show one state of the cluster. A method that only reads can take this type, and
 * then works in both {@link KvClient#transact} and {@link KvClient#read}. The results do not know a
 * key's {@linkplain GetResult#expiresAfter expiry}. Strings are encoded as UTF-8.
 */
public sealed interface ReadView permits Tx, LeaderReadView {
  /**
   * Returns a map's entries in this view. The map only supplies its prefix and codecs; its client
   * is not used.
   */
  default <K, V> ReadMap<K, V> map(KvMap<K, V> map) {
    return new ReadMap<>(this, map.store());
  }

  /**
   * Reads keys of several maps in one round trip, with the limits of {@link #getAllBinary}.
   *
   * <pre>{@code
   * Fetched rows = view.fetch(customers.key(id), prices.keys(items));
   * Customer customer = rows.get(customers, id);
   * }</pre>
   *
   * <p>A transaction remembers what it has read, so its later reads of these keys need no round
   * trip either.
   */
  default Fetched fetch(MapKeys... keys) {
    return Fetched.read(this, keys);
  }

  /** Reads a key. */
  default GetResult get(byte[] key) {
    return getAllBinary(List.of(key)).get(0);
  }

  /** Reads a UTF-8 key. */
  default GetResult get(String key) {
    return get(Calls.utf8(key, "key"));
  }

  /** Reads several UTF-8 keys; see {@link #getAllBinary}. */
  default List<GetResult> getAll(List<String> keys) {
    return getAllBinary(Calls.utf8(keys));
  }

  /** Reads several UTF-8 keys; see {@link #getAllBinary}. */
  default List<GetResult> getAll(String... keys) {
    return getAll(List.of(keys));
  }

  /** Reads several keys as quickly as one, and returns one result per key, in the same order. */
  List<GetResult> getAllBinary(List<byte[]> keys);

  /** Returns all entries of a range in key order; see {@link #scan(Scan)}. */
  default List<Entry> scan(KeyRange range) {
    return scan(Scan.of(range));
  }

  /** Returns the entries of a scan. For a large range, use {@link #stream}. */
  List<Entry> scan(Scan scan);

  /**
   * Streams the entries of a scan. Consume the stream before the view's function returns; it needs
   * no closing.
   */
  Stream<Entry> stream(Scan scan);

  /** Counts the keys of a range. */
  long count(KeyRange range);
}
