package io.ratiskv.client;

/**
 * The entries of a {@link KvMap} inside a transaction, from {@link Tx#map}. The rules and limits of
 * {@link Tx} apply. A read throws {@link DecodingException} if a codec cannot decode what is
 * stored.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public final class TxMap<K, V> extends ReadMap<K, V> {
  private final Tx tx;
  private final MapStore<K, V> store;
  private final Expiry expiry;

  TxMap(Tx tx, MapStore<K, V> store, Expiry expiry) {
    super(tx, store);
    this.tx = tx;
    this.store = store;
    this.expiry = expiry;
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
    byte[] encoded = store.encodeValue(value);
    tx.writeWithExpiry(name, expiry, () -> tx.append(name, encoded));
  }

  /**
   * Adds to a value in the format of {@link Codec#longs}; see {@link Tx#increment(byte[], long)}.
   * Sets the map's expiry, as every write of a map does.
   */
  public void increment(K key, long delta) {
    byte[] name = store.encodeKey(key);
    tx.writeWithExpiry(name, expiry, () -> tx.increment(name, delta));
  }
}
