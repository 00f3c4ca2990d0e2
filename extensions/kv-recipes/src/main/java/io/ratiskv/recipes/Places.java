package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KeySelector;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The keys of a lock's holders and waiters. Each has one <i>place</i> in the lock's queue: a leased
 * key that consists of the name, {@code #} and a UUID. Places are ordered by version. Any other key
 * under the prefix belongs to the application and is ignored.
 *
 * <p>The layout must not change, because the libraries of two releases exclude each other through
 * it. A place must never be rewritten.
 */
final class Places {
  record Place(String key, String value) {}

  private static final int KEYS_PER_READ = 64;
  private static final int HALF_UUID_CHARS = 18;

  private final String prefix;

  Places(String name) {
    this.prefix = Recipes.prefix(name);
  }

  String prefix() {
    return prefix;
  }

  String newKey() {
    return newKey(prefix);
  }

  /** Returns a new key that starts with a result of {@link #newKeyPrefix}. */
  String newKey(String keyPrefix) {
    return keyPrefix + (prefix + UUID.randomUUID()).substring(keyPrefix.length());
  }

  /** Returns the first half of a new key, up to 60 of the UUID's 122 random bits. */
  String newKeyPrefix() {
    return newKey().substring(0, prefix.length() + HALF_UUID_CHARS);
  }

  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  KeySelector selector() {
    return KeySelector.prefix(prefix).matching(Recipes.UUID_PATTERN).leased();
  }

  /** Returns whether a key has the form of a queue key. Checking its lease requires a read. */
  boolean mayBePlace(Entry entry) {
    return Recipes.matches(entry.keyAsString(), prefix, Recipes.UUID_PATTERN);
  }

  /** Scans the keys that have the form of a queue key, and returns them in the given order. */
  List<Entry> scan(KvClient kv, Comparator<Entry> order) {
    try (Stream<Entry> all = kv.scan(Scan.of(range()).keysOnly())) {
      return all.filter(this::mayBePlace).sorted(order).toList();
    }
  }

  /** Returns the first {@code limit} candidates that are still leased and whose value matches. */
  static List<Place> confirm(
      KvClient kv, List<Entry> candidates, Predicate<String> value, int limit) {
    List<Place> places = new ArrayList<>();
    for (int from = 0; from < candidates.size() && places.size() < limit; from += KEYS_PER_READ) {
      List<String> keys =
          candidates.stream().skip(from).limit(KEYS_PER_READ).map(Entry::keyAsString).toList();
      List<GetResult> results = kv.getAll(keys);
      for (int i = 0; i < keys.size() && places.size() < limit; i++) {
        GetResult result = results.get(i);
        if (result.leased() && value.test(result.valueAsString())) {
          places.add(new Place(keys.get(i), result.valueAsString()));
        }
      }
    }
    return places;
  }
}
