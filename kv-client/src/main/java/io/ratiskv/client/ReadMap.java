package io.ratiskv.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a {@link KvMap} in a read view or a transaction, from {@link ReadView#map}. The
 * rules and limits of that view apply. A read throws {@link DecodingException} if a codec cannot
 * decode what is stored.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public sealed class ReadMap<K, V> permits TxMap {
  private final ReadView view;
  private final MapStore<K, V> store;

  ReadMap(ReadView view, MapStore<K, V> store) {
    this.view = view;
    this.store = store;
  }

  /** Returns the value of a key; null if it has none. */
  public @Nullable V get(K key) {
    byte[] name = store.encodeKey(key);
    return store.decodeValue(name, view.get(name));
  }

  /** Returns the value of a key, or {@code otherwise} if it has none. */
  public V getOrDefault(K key, V otherwise) {
    V value = get(key);
    return value == null ? otherwise : value;
  }

  /** Reads several keys as quickly as one; see {@link KvMap#getAll}. */
  public Map<K, V> getAll(Collection<? extends K> keys) {
    return store.getAll(keys, view::getAllBinary);
  }

  /** Returns all entries, in the order of their encoded keys; see {@link ReadView#scan(Scan)}. */
  public List<Map.Entry<K, V>> scan() {
    return store.decode(view.scan(store.range()));
  }

  /**
   * Returns the entries from one key (inclusive) to another (exclusive), in the order of the
   * <em>encoded</em> keys; see {@link ReadView#scan(Scan)}.
   *
   * @throws IllegalArgumentException if the keys are numbers that sort as text, as with {@link
   *     Codec#longs}; use {@link Codec#ordered}
   */
  public List<Map.Entry<K, V>> scan(K from, K end) {
    MapBounds.checkOrder(store);
    return store.decode(view.scan(KeyRange.of(store.encodeKey(from), store.encodeKey(end))));
  }

  /** Returns a scan of this view by the first components of the keys; see {@link KvMap#select}. */
  public MapScan<K, V> select(Object... leading) {
    return MapScan.of(store, view, List.of(leading));
  }

  /** Streams all entries, in the order of their encoded keys; see {@link ReadView#stream}. */
  public Stream<Map.Entry<K, V>> stream() {
    return view.stream(Scan.of(store.range())).map(store::decode);
  }

  /** Counts the entries; see {@link ReadView#count}. */
  public long count() {
    return view.count(store.range());
  }
}
