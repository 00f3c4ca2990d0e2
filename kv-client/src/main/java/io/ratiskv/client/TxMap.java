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
  private final Expiry putExpiry;
  private final Expiry updateExpiry;

  TxMap(Tx tx, MapStore<K, V> store, Expiry putExpiry, Expiry updateExpiry) {
    super(tx, store);
    this.tx = tx;
    this.store = store;
    this.putExpiry = putExpiry;
    this.updateExpiry = updateExpiry;
  }

  /**
   * Sets a value, and replaces the entry's expiry with {@linkplain KvMap#withExpiry the map's}.
   * Does not read the key. If the transaction has read or written its value, and has not deleted it
   * since, the {@linkplain Codec#encodeUpdate JSON properties that the class does not know} remain.
   */
  public void put(K key, V value) {
    byte[] name = store.encodeKey(key);
    tx.put(name, store.encodeUpdate(value, tx.knownValue(name)), putExpiry);
  }

  /** Deletes an entry if it exists. Does not read the key. */
  public void delete(K key) {
    tx.delete(store.encodeKey(key));
  }

  /**
   * Appends an encoded value to the stored one, for codecs such as {@link Codec#strings}; see
   * {@link Tx#append(byte[], byte[])}. Keeps the entry's expiry, unless {@linkplain
   * KvMap#withExpiry the map sets one}.
   */
  public void append(K key, V value) {
    byte[] name = store.encodeKey(key);
    byte[] encoded = store.encodeValue(value);
    tx.writeWithExpiry(name, updateExpiry, () -> tx.append(name, encoded));
  }

  /**
   * Adds to a value in the format of {@link Codec#longs}; see {@link Tx#increment(byte[], long)}.
   * Keeps the entry's expiry, unless {@linkplain KvMap#withExpiry the map sets one}.
   */
  public void increment(K key, long delta) {
    byte[] name = store.encodeKey(key);
    tx.writeWithExpiry(name, updateExpiry, () -> tx.increment(name, delta));
  }

  /**
   * Adds to a value like {@link #increment(Object, long)}, provided that the sum is from {@code
   * min} to {@code max}; see {@link Tx#increment(byte[], long, long, long)}.
   */
  public void increment(K key, long delta, long min, long max) {
    byte[] name = store.encodeKey(key);
    tx.writeWithExpiry(name, updateExpiry, () -> tx.increment(name, delta, min, max));
  }
}
