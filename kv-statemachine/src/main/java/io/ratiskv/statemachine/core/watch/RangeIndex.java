package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the ranges that may contain a key without visiting all ranges. Each is indexed by the
 * prefix that all its keys share. Not thread-safe.
 *
 * @param <T> what is stored for a range
 */
final class RangeIndex<T> {
  /** The items by prefix length, then by prefix. */
  private final NavigableMap<Integer, Map<Bytes, Set<T>>> items = new TreeMap<>();

  void add(KeyRange range, T item) {
    Bytes prefix = range.prefix();
    items
        .computeIfAbsent(prefix.length(), length -> new HashMap<>())
        .computeIfAbsent(prefix, each -> new LinkedHashSet<>())
        .add(item);
  }

  void remove(KeyRange range, T item) {
    Bytes prefix = range.prefix();
    items.computeIfPresent(
        prefix.length(),
        (length, ofLength) -> {
          ofLength.computeIfPresent(
              prefix, (each, same) -> same.remove(item) && same.isEmpty() ? null : same);
          return ofLength.isEmpty() ? null : ofLength;
        });
  }

  /** Returns whether there are any {@link #candidates} for a key. */
  boolean hasCandidate(Bytes key) {
    for (var ofLength : items.headMap(key.length(), true).entrySet()) {
      if (ofLength.getValue().containsKey(key.head(ofLength.getKey()))) {
        return true;
      }
    }
    return false;
  }

  /** Returns the items of all ranges that contain the key, and possibly a few others. */
  List<T> candidates(Bytes key) {
    List<T> found = new ArrayList<>();
    items
        .headMap(key.length(), true)
        .forEach(
            (length, ofLength) -> found.addAll(ofLength.getOrDefault(key.head(length), Set.of())));
    return found;
  }
}
