package io.ratiskv.spring;

import static java.io.ObjectStreamConstants.TC_NULL;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import java.io.IOException;
import java.time.Duration;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.NullValue;

/**
 * The layout of one cache in the store. Thread-safe.
 *
 * <table>
 *   <caption>Keys after the cache's prefix</caption>
 *   <tr><th>Key<th>Value, in Java serialization
 *   <tr><td>The {@code toString()} of the cache key, or its digest if that is too long
 *       <td>A {@code Map.Entry} of cache key and value. Unequal keys can collide, so a reader
 *           compares the key
 *   <tr><td>{@code index:} and the digest of a text of a {@link KeyFingerprint}
 *       <td>A list of the store keys of the entries with this fingerprint. If it lists only a
 *           placeholder, a null follows
 * </table>
 *
 * <p>Indexes exist only for cache keys that can be equal but print differently, such as sets. Such
 * an entry is valid only while an index lists it.
 *
 * <p>An entry whose value is null is a <i>placeholder</i> for a load in progress, and reads as a
 * miss. Every write and eviction removes it, which tells the load that its result may be stale.
 */
record CacheEntries(KvClient kv, String prefix, Duration ttl, JavaObjects objects) {
  /** The minimum TTL of a placeholder. The result of a load that outlasts it is not cached. */
  private static final Duration LONGEST_LOAD = Duration.ofHours(1);

  /** The maximum number of distinct keys with the same fingerprint that are cached at a time. */
  private static final int MAX_INDEXED = 16;

  /** The store key and version of a placeholder. */
  record Placeholder(String name, long version) {}

  /**
   * The stored state of one cache key.
   *
   * @param value null if there is no readable entry
   * @param placeholder null if there is none
   * @param versions the versions of the store keys that every write for this cache key changes: its
   *     indexes and its placeholder, or else its entry
   * @param replaced the indexed entries that a write or an eviction deletes
   * @param others for each index, the entries of other cache keys that stay in it
   */
  record Lookup(
      @Nullable Object value,
      @Nullable Placeholder placeholder,
      Map<String, Long> versions,
      Set<String> replaced,
      Map<String, List<String>> others) {
    /** The lookup for a blind write, which does not depend on the stored state. */
    static final Lookup NONE = new Lookup(null, null, Map.of(), Set.of(), Map.of());

    void addTo(Transaction transaction) {
      versions.forEach((key, version) -> transaction.when(key, If.version(version)));
      replaced.forEach(transaction::delete);
    }
  }

  /**
   * A pending write of a cache entry.
   *
   * @param parts adds the write's conditions and operations to a transaction
   * @param bytes an upper bound on what the write adds to the size of the store
   * @param onStored receives the version of the write, if it is applied
   */
  record Write(Consumer<Transaction> parts, long bytes, LongConsumer onStored) {}

  Lookup find(Object key) {
    List<String> indexes = indexes(key);
    if (!indexes.isEmpty()) {
      return findIndexed(key, indexes);
    }
    String name = name(key);
    GetResult found = kv.get(name);
    Map.Entry<?, ?> entry = decode(found);
    Placeholder placeholder =
        isPlaceholderOf(key, entry) ? new Placeholder(name, found.version()) : null;
    return new Lookup(
        value(key, entry), placeholder, Map.of(name, found.version()), Set.of(), Map.of());
  }

  private Lookup findIndexed(Object key, List<String> indexes) {
    Map<String, GetResult> lists = getAll(indexes);
    Map<String, Long> versions = new HashMap<>();
    Map<String, List<String>> others = new HashMap<>();
    lists.forEach((index, list) -> {
      versions.put(index, list.version());
      others.put(index, names(list));
    });
    Object value = null;
    Placeholder placeholder = null;
    Set<String> replaced = new HashSet<>();
    List<String> listed = others.values().stream().flatMap(List::stream).distinct().toList();
    for (Map.Entry<String, GetResult> found : getAll(listed).entrySet()) {
      Map.Entry<?, ?> entry = decode(found.getValue());
      if (entry == null || key.equals(entry.getKey())) {
        replaced.add(found.getKey());
        value = value == null ? value(key, entry) : value;
      }
      if (isPlaceholderOf(key, entry)) {
        placeholder = new Placeholder(found.getKey(), found.getValue().version());
        versions.put(placeholder.name(), placeholder.version());
      }
    }
    for (List<String> names : others.values()) {
      names.removeAll(replaced);
      names.remove(name(key));
      if (names.size() >= MAX_INDEXED) {
        replaced.add(names.remove(0));
      }
    }
    return new Lookup(value, placeholder, versions, replaced, others);
  }

  private Map<String, GetResult> getAll(List<String> keys) {
    List<GetResult> results = keys.isEmpty() ? List.of() : kv.getAll(keys);
    Map<String, GetResult> byKey = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      byKey.put(keys.get(i), results.get(i));
    }
    return byKey;
  }

  /** Returns the lookup for a blind write or an eviction. Reads only if the key is indexed. */
  Lookup prepare(Object key) {
    List<String> indexes = indexes(key);
    return indexes.isEmpty() ? Lookup.NONE : findIndexed(key, indexes);
  }

  /**
   * Returns the stored form of an entry.
   *
   * @throws RuntimeException if the key or the value cannot be serialized
   */
  byte[] encode(Object key, @Nullable Object value) {
    return serialize(key, value == null ? NullValue.INSTANCE : objects.wrap(value));
  }

  /**
   * Returns the stored form of a placeholder.
   *
   * @throws RuntimeException if the key cannot be serialized
   */
  byte[] encodePlaceholder(Object key) {
    return serialize(key, null);
  }

  private byte[] serialize(Object key, @Nullable Object stored) {
    return objects.write(
        new SimpleImmutableEntry<>(key, stored),
        copy -> {
          if (!key.equals(((Map.Entry<?, ?>) copy).getKey())) {
            throw new TrustedClasses.Rejection(
                "the key needs an equals() that compares content: " + key.getClass());
          }
        });
  }

  /** Returns a write that applies only if the lookup is still current. */
  Write write(Object key, byte[] entry, Lookup before) {
    return write(key, entry, before, /* isPlaceholder= */ false, version -> {});
  }

  private Write write(
      Object key, byte[] entry, Lookup before, boolean isPlaceholder, LongConsumer onStored) {
    Expiry expiry =
        Expiry.after(isPlaceholder && ttl.compareTo(LONGEST_LOAD) < 0 ? LONGEST_LOAD : ttl);
    Map<String, byte[]> values = new HashMap<>(Map.of(name(key), entry));
    before
        .others()
        .forEach((index, others) -> {
          List<@Nullable String> names = new ArrayList<>(others);
          names.add(name(key));
          if (isPlaceholder && others.isEmpty()) {
            names.add(null);
          }
          values.put(index, objects.write(names));
        });
    return new Write(
        transaction -> {
          before.addTo(transaction);
          values.forEach((name, value) -> transaction.put(name.getBytes(UTF_8), value, expiry));
        },
        values.entrySet().stream()
            .mapToLong(put -> CacheBudget.size(put.getKey().getBytes(UTF_8), put.getValue()))
            .sum(),
        onStored);
  }

  /** Returns the write of a placeholder. Its indexes still outlive the other entries in them. */
  Write writePlaceholder(Object key, byte[] placeholder, Lookup before, LongConsumer onStored) {
    return write(key, placeholder, before, /* isPlaceholder= */ true, onStored);
  }

  /**
   * Returns whether a stored value is a placeholder, or an index that lists nothing else. It loads
   * no class, and parses only the values that end like one of these.
   */
  static boolean isPlaceholder(byte[] stored) {
    int end = stored.length;
    try {
      return end >= 2
          && (stored[end - 1] == TC_NULL || stored[end - 2] == TC_NULL)
          && SerialNode.parse(stored).endsWithNull();
    } catch (IOException | IndexOutOfBoundsException | StackOverflowError e) {
      return false;
    }
  }

  /** Like {@link #find}, after a placeholder was written. Only a key with indexes needs a read. */
  Lookup findWithPlaceholder(Object key, Lookup before, long version) {
    if (!before.others().isEmpty()) {
      return find(key);
    }
    String name = name(key);
    return new Lookup(
        null, new Placeholder(name, version), Map.of(name, version), Set.of(), Map.of());
  }

  /** Deletes a placeholder in the background. If that fails, the next load reuses it. */
  void discard(@Nullable Placeholder placeholder) {
    if (placeholder != null) {
      var _ = kv.async().delete(placeholder.name(), If.version(placeholder.version()));
    }
  }

  /** Removes the entry or placeholder of a key, and returns whether there was one. */
  boolean evict(Object key) {
    while (true) {
      Lookup before = prepare(key);
      TransactionResult result = delete(key, before);
      if (result.applied()) {
        return before.value() != null || result.number(0) == 1;
      }
    }
  }

  /**
   * Removes the entry or placeholder of a key, and returns whether it had a value. It reads first,
   * because a deletion cannot tell a value from a placeholder.
   */
  boolean evictIfPresent(Object key) {
    while (true) {
      Lookup before = find(key);
      if (delete(key, before).applied()) {
        return before.value() != null;
      }
    }
  }

  /** Deletes the entry or placeholder of a key if the lookup is still current. */
  private TransactionResult delete(Object key, Lookup before) {
    Transaction transaction = new Transaction().delete(name(key));
    before.addTo(transaction);
    before.others().entrySet().stream()
        .filter(index -> index.getValue().isEmpty())
        .forEach(index -> transaction.delete(index.getKey()));
    return kv.commit(transaction);
  }

  /** Removes all entries, and returns whether there were any. */
  boolean clear() {
    return kv.deleteRange(KeyRange.prefix(prefix)) > 0;
  }

  private String name(Object key) {
    return prefix + StoreKeys.fit(prefix, key.toString());
  }

  private List<String> indexes(Object key) {
    return KeyFingerprint.of(key).texts().stream()
        .map(text -> prefix + "index:" + StoreKeys.digest(text))
        .toList();
  }

  /** Returns the store keys that an index lists, as a modifiable list with the oldest first. */
  private List<String> names(GetResult index) {
    List<String> names = new ArrayList<>();
    if (index.found() && objects.read(index.value()) instanceof List<?> stored) {
      stored.stream().map(String::valueOf).filter(it -> it.startsWith(prefix)).forEach(names::add);
    }
    return names;
  }

  private Map.@Nullable Entry<?, ?> decode(GetResult found) {
    return found.found() && objects.read(found.value()) instanceof Map.Entry<?, ?> entry
        ? entry
        : null;
  }

  private static boolean isPlaceholderOf(Object key, Map.@Nullable Entry<?, ?> entry) {
    return entry != null && entry.getValue() == null && key.equals(entry.getKey());
  }

  private @Nullable Object value(Object key, Map.@Nullable Entry<?, ?> entry) {
    return entry != null && key.equals(entry.getKey()) ? objects.unwrap(entry.getValue()) : null;
  }
}
