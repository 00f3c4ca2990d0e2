package io.ratiskv.client;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a {@link KvMap} inside a transaction, from {@link Tx#map}. The rules and limits of
 * {@link Tx} apply. A read throws {@link DecodingException} if a codec cannot decode what is
 * stored.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public final class TxMap<K, V> {
  private final Tx tx;
  private final MapStore<K, V> store;
  private final Expiry expiry;

  TxMap(Tx tx, MapStore<K, V> store, Expiry expiry) {
    this.tx = tx;
    this.store = store;
    this.expiry = expiry;
  }

  /** Returns the value of a key; null if it has none. */
  public @Nullable V get(K key) {
    byte[] name = store.encodeKey(key);
    return store.decodeValue(name, tx.get(name));
  }

  /** Returns the value of a key, or {@code otherwise} if it has none. */
  public V getOrDefault(K key, V otherwise) {
    V value = get(key);
    return value == null ? otherwise : value;
  }

  /** Reads several keys as quickly as one; see {@link KvMap#getAll}. */
  public Map<K, V> getAll(Collection<? extends K> keys) {
    return store.getAll(keys, tx::getAllBinary);
  }

  /** Returns all entries, in the order of their encoded keys; see {@link Tx#scan(Scan)}. */
  public List<Map.Entry<K, V>> scan() {
    return store.decode(tx.scan(store.range()));
  }

  /**
   * Returns the entries from one key (inclusive) to another (exclusive), in the order of the
   * <em>encoded</em> keys, where the number 10 precedes 9; see {@link Tx#scan(Scan)}.
   */
  public List<Map.Entry<K, V>> scan(K from, K end) {
    return store.decode(tx.scan(KeyRange.of(store.encodeKey(from), store.encodeKey(end))));
  }

  /** Sets a value, with the map's {@linkplain KvMap#withExpiry expiry}. Does not read the key. */
  public void put(K key, V value) {
    tx.put(store.encodeKey(key), store.encodeValue(value), expiry);
  }

  /** Deletes an entry if it exists. Does not read the key. */
  public void delete(K key) {
    tx.delete(store.encodeKey(key));
  }

  /**
   * Appends an encoded value to the stored one, for codecs such as {@link Codec#strings}; see
   * {@link Tx#append(byte[], byte[])}. Sets the map's expiry, as every write of a map does.
   */
  public void append(K key, V value) {
    byte[] name = store.encodeKey(key);
    tx.append(name, store.encodeValue(value));
    tx.expire(name, expiry);
  }

  /**
   * Adds to a value in the format of {@link Codec#longs}; see {@link Tx#increment(byte[], long)}.
   * Sets the map's expiry, as every write of a map does.
   */
  public void increment(K key, long delta) {
    byte[] name = store.encodeKey(key);
    tx.increment(name, delta);
    tx.expire(name, expiry);
  }
}
