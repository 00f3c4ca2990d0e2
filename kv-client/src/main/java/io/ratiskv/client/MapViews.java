package io.ratiskv.client;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.common.base.Suppliers;
import org.jspecify.annotations.Nullable;

/** The collection views of a {@link KvMap}. */
final class MapViews {
  /** Not {@code SIZED}: the size may change during a traversal. */
  private static final int TRAITS =
      Spliterator.CONCURRENT | Spliterator.NONNULL | Spliterator.ORDERED;

  private MapViews() {}

  /** Returns the entries of a map as they are stored. */
  static Iterable<Entry> stored(MapStore<?, ?> store, boolean keysOnly) {
    return () -> new Pages<>(store, keysOnly, entry -> entry);
  }

  /**
   * Returns a test for membership that also finds an element by its encoding, as {@link
   * MapStore#matches} does. Not thread-safe.
   *
   * @param encoder returns null for an object that cannot be an element of the view
   */
  private static Predicate<Object> memberOf(
      Collection<?> elements, Function<@Nullable Object, @Nullable Object> encoder) {
    requireNonNull(elements, "elements");
    Supplier<Set<Object>> encoded =
        Suppliers.memoize(
            () -> elements.stream().map(encoder).filter(Objects::nonNull).collect(toSet()));
    return element -> elements.contains(element) || encoded.get().contains(encoder.apply(element));
  }

  abstract static class SetView<K, V, T> extends AbstractSet<T> {
    final KvMap<K, V> map;
    final MapStore<K, V> store;

    SetView(KvMap<K, V> map, MapStore<K, V> store) {
      this.map = map;
      this.store = store;
    }

    @Override
    public int size() {
      return map.size();
    }

    @Override
    public boolean isEmpty() {
      return map.isEmpty();
    }

    @Override
    public void clear() {
      map.clear();
    }

    /** Returns the test for membership of this view's elements; see {@link MapViews#memberOf}. */
    abstract Predicate<T> isIn(Collection<?> elements);

    /** Adds the removal of an element to a batch. */
    abstract void removeIn(MapBatch batch, Object element);

    /** Iterates over the smaller collection, as {@link AbstractSet} does. */
    @Override
    public boolean removeAll(Collection<?> elements) {
      if (elements.size() >= size()) {
        return removeIf(isIn(elements));
      }
      try (MapBatch batch = store.batch(Expiry.never())) {
        elements.forEach(element -> removeIn(batch, element));
        return batch.finish();
      }
    }

    @Override
    public boolean retainAll(Collection<?> elements) {
      return removeIf(isIn(elements).negate());
    }

    @Override
    public Spliterator<T> spliterator() {
      return Spliterators.spliteratorUnknownSize(iterator(), TRAITS | Spliterator.DISTINCT);
    }
  }

  static final class Keys<K, V> extends SetView<K, V, K> {
    Keys(KvMap<K, V> map, MapStore<K, V> store) {
      super(map, store);
    }

    @Override
    public Iterator<K> iterator() {
      return new Pages<>(store, true, entry -> store.decodeKey(entry.key()));
    }

    @Override
    Predicate<K> isIn(Collection<?> keys) {
      Predicate<Object> byEncoding = memberOf(keys, store::keyAsEncoded);
      // That test iterates, and the collection may be the key set of a huge map.
      return key ->
          Objects.equals(key, store.decodeKey(store.nameOf(key)))
              ? keys.contains(key)
              : byEncoding.test(key);
    }

    @Override
    public boolean contains(Object key) {
      return map.containsKey(key);
    }

    @Override
    @SuppressWarnings("unchecked") // The codec rejects a key of another type.
    public boolean remove(Object key) {
      return map.delete((K) key);
    }

    @Override
    @SuppressWarnings("unchecked") // The codec rejects a key of another type.
    void removeIn(MapBatch batch, Object key) {
      batch.write(store.encodeKey((K) key), null);
    }

    @Override
    public boolean removeIf(Predicate<? super K> filter) {
      requireNonNull(filter, "filter");
      try (MapBatch batch = store.batch(Expiry.never())) {
        for (Entry stored : stored(store, true)) {
          if (filter.test(store.decodeKey(stored.key()))) {
            batch.write(stored.key(), null);
          }
        }
        return batch.finish();
      }
    }
  }

  static final class Entries<K, V> extends SetView<K, V, Map.Entry<K, V>> {
    private final Expiry expiry;

    Entries(KvMap<K, V> map, MapStore<K, V> store, Expiry expiry) {
      super(map, store);
      this.expiry = expiry;
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
      return new Pages<>(store, false, entry -> new WriteThrough<>(store, entry, expiry));
    }

    @Override
    Predicate<Map.Entry<K, V>> isIn(Collection<?> entries) {
      return memberOf(entries, this::asEncoded)::test;
    }

    private @Nullable Object asEncoded(@Nullable Object object) {
      if (!(object instanceof Map.Entry<?, ?> entry)) {
        return null;
      }
      Object key = store.keyAsEncoded(entry.getKey());
      Object value = store.valueAsEncoded(entry.getValue());
      return key == null || value == null ? null : Map.entry(key, value);
    }

    @Override
    public boolean contains(Object object) {
      return object instanceof Map.Entry<?, ?> entry
          && entry.getKey() != null
          && entry.getValue() != null
          && store.matches(entry.getValue(), map.get(entry.getKey()));
    }

    @Override
    public boolean remove(Object object) {
      return object instanceof Map.Entry<?, ?> entry
          && entry.getKey() != null
          && map.remove(entry.getKey(), entry.getValue());
    }

    @Override
    @SuppressWarnings("unchecked") // The codec rejects a key of another type.
    void removeIn(MapBatch batch, Object object) {
      if (object instanceof Map.Entry<?, ?> entry
          && entry.getKey() != null
          && entry.getValue() != null) {
        K key = (K) entry.getKey();
        Object value = entry.getValue();
        byte[] name = store.encodeKey(key);
        GetResult found = store.read(key);
        if (store.matches(value, store.decodeValue(name, found))) {
          batch.writeIf(found.version(), name, null, () -> map.remove(key, value));
        }
      }
    }

    /**
     * Removes matching entries. An entry that changes concurrently is removed only if it still
     * matches.
     */
    @Override
    public boolean removeIf(Predicate<? super Map.Entry<K, V>> filter) {
      requireNonNull(filter, "filter");
      try (MapBatch batch = store.batch(Expiry.never())) {
        for (Entry stored : stored(store, false)) {
          Map.Entry<K, V> entry = new WriteThrough<>(store, stored, expiry);
          if (store.withoutWrites(stored, () -> filter.test(entry))) {
            byte[] name = stored.key();
            Predicate<@Nullable V> still =
                value ->
                    value != null
                        && (store.matches(entry.getValue(), value)
                            || filter.test(Map.entry(entry.getKey(), value)));
            batch.writeIf(
                stored.version(),
                name,
                null,
                () -> store.updateStored(name, still, old -> null, Expiry.never()).matched());
          }
        }
        return batch.finish();
      }
    }
  }

  static final class Values<K, V> extends AbstractCollection<V> {
    private final KvMap<K, V> map;
    private final MapStore<K, V> store;

    Values(KvMap<K, V> map, MapStore<K, V> store) {
      this.map = map;
      this.store = store;
    }

    @Override
    public Iterator<V> iterator() {
      return new Pages<>(store, false, store::decodeValue);
    }

    @Override
    public int size() {
      return map.size();
    }

    @Override
    public boolean isEmpty() {
      return map.isEmpty();
    }

    @Override
    public void clear() {
      map.clear();
    }

    @Override
    public boolean contains(@Nullable Object value) {
      return value != null && map.containsValue(value);
    }

    @Override
    public boolean remove(@Nullable Object value) {
      if (value == null) {
        return false;
      }
      Predicate<@Nullable V> matches = each -> store.matches(value, each);
      for (Entry stored : stored(store, false)) {
        if (matches.test(store.decodeValue(stored))
            && store.updateStored(stored.key(), matches, old -> null, Expiry.never()).matched()) {
          return true;
        }
      }
      return false;
    }

    @Override
    public boolean removeIf(Predicate<? super V> filter) {
      requireNonNull(filter, "filter");
      return map.entrySet().removeIf(entry -> filter.test(entry.getValue()));
    }

    @Override
    public boolean removeAll(Collection<?> elements) {
      return removeIf(memberOf(elements, store::valueAsEncoded));
    }

    @Override
    public boolean retainAll(Collection<?> elements) {
      return removeIf(memberOf(elements, store::valueAsEncoded).negate());
    }

    @Override
    public Spliterator<V> spliterator() {
      return Spliterators.spliteratorUnknownSize(iterator(), TRAITS);
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class WriteThrough<K, V> extends AbstractMap.SimpleEntry<K, V> {
    private final MapStore<K, V> store;
    private final Entry stored;
    private final Expiry expiry;

    WriteThrough(MapStore<K, V> store, Entry stored, Expiry expiry) {
      super(store.decodeKey(stored.key()), store.decodeValue(stored));
      this.store = store;
      this.stored = stored;
      this.expiry = expiry;
    }

    @Override
    public V setValue(V value) {
      byte[] name = stored.key();
      try (MapBatch batch = store.batch(expiry)) {
        batch.writeIf(
            stored.version(),
            name,
            store.encodeUpdate(value, stored.valueBytes()),
            () -> store.updateStored(name, Objects::nonNull, old -> value, expiry).matched());
      }
      return super.setValue(value);
    }
  }

  /** Iterates page by page. Not thread-safe. */
  private static final class Pages<T> implements Iterator<T> {
    private final MapStore<?, ?> store;
    private final boolean keysOnly;
    private final Function<Entry, T> decoder;
    private Iterator<Entry> page = Collections.emptyIterator();
    private boolean isLastPage;
    private byte[] lastKey = new byte[0];
    private boolean canRemove;

    Pages(MapStore<?, ?> store, boolean keysOnly, Function<Entry, T> decoder) {
      this.store = store;
      this.keysOnly = keysOnly;
      this.decoder = decoder;
    }

    @Override
    public boolean hasNext() {
      if (!page.hasNext() && !isLastPage) {
        MapStore.Page next = store.page(lastKey, keysOnly);
        page = next.entries().iterator();
        isLastPage = next.isLast();
      }
      return page.hasNext();
    }

    @Override
    public T next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      Entry entry = page.next();
      lastKey = entry.key();
      canRemove = true;
      return decoder.apply(entry);
    }

    @Override
    public void remove() {
      if (!canRemove) {
        throw new IllegalStateException("remove() must follow a call of next()");
      }
      var _ = store.deleteStored(lastKey);
      canRemove = false;
    }
  }
}
