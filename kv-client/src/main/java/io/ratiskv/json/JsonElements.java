package io.ratiskv.json;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the elements of two JSON arrays by their content, in linear time. Positions prove nothing,
 * because both an application and a set can reorder elements.
 */
final class JsonElements {
  /** A scalar in an element, and the names that lead to it. */
  private record Leaf(String path, @Nullable Object value) {}

  private JsonElements() {}

  /** Returns the values of an object or the elements of an array; nothing for a scalar. */
  static Collection<?> childrenOf(@Nullable Object tree) {
    return tree instanceof Map<?, ?> object
        ? object.values()
        : tree instanceof List<?> array ? array : List.of();
  }

  /** Returns whether an array has the form in which Jackson pairs a type ID with a value. */
  static boolean isTypeWrapper(List<?> array) {
    return array.size() == 2
        && array.get(0) instanceof String
        && (array.get(1) instanceof Map || array.get(1) instanceof List);
  }

  /**
   * Pairs each element with an equal one of the second array, and equal elements in their order.
   *
   * @return the elements of the first array that have no partner
   */
  static List<@Nullable Object> matchUnchanged(
      List<?> first, List<?> second, BiConsumer<@Nullable Object, @Nullable Object> pairs) {
    Map<@Nullable Object, Deque<Integer>> places = placesOf(second);
    List<@Nullable Object> missing = new ArrayList<>();
    for (Object element : first) {
      Deque<Integer> equal = places.get(element);
      if (equal == null || equal.isEmpty()) {
        missing.add(element);
      } else {
        pairs.accept(element, second.get(equal.remove()));
      }
    }
    return missing;
  }

  /**
   * Pairs stored elements with their form after decoding and encoding, which can add, drop and
   * convert properties. So it compares only the properties whose values, over the whole array, are
   * the same on both sides. It omits the elements that these do not tell apart.
   */
  static void matchDecoded(
      List<?> stored, List<?> known, BiConsumer<@Nullable Object, @Nullable Object> pairs) {
    Map<Leaf, Integer> surplus = new HashMap<>();
    count(stored, "", 1, surplus);
    count(known, "", -1, surplus);
    Set<String> converted = new HashSet<>();
    surplus.forEach((leaf, count) -> {
      if (count != 0) {
        converted.add(leaf.path());
      }
    });
    Map<@Nullable Object, Deque<Integer>> places = placesOf(stableParts(known, converted));
    places.values().removeIf(alike -> !areEqual(known, alike));
    List<Map<Leaf, Integer>> storedParts = stableParts(stored, converted);
    for (int i = 0; i < stored.size(); i++) {
      Deque<Integer> alike = places.get(storedParts.get(i));
      if (alike != null && !alike.isEmpty()) {
        pairs.accept(stored.get(i), known.get(alike.remove()));
      }
    }
  }

  private static boolean areEqual(List<?> elements, Deque<Integer> places) {
    Object first = elements.get(places.element());
    return places.stream().allMatch(place -> Objects.equals(first, elements.get(place)));
  }

  private static Map<@Nullable Object, Deque<Integer>> placesOf(List<?> elements) {
    Map<@Nullable Object, Deque<Integer>> places = new HashMap<>();
    for (int i = 0; i < elements.size(); i++) {
      places.computeIfAbsent(elements.get(i), element -> new ArrayDeque<>(1)).add(i);
    }
    return places;
  }

  private static List<Map<Leaf, Integer>> stableParts(List<?> elements, Set<String> converted) {
    List<Map<Leaf, Integer>> parts = new ArrayList<>();
    for (Object element : elements) {
      Map<Leaf, Integer> leaves = new HashMap<>();
      count(element, "", 1, leaves);
      leaves.keySet().removeIf(leaf -> converted.contains(leaf.path()));
      parts.add(leaves);
    }
    return parts;
  }

  private static void count(@Nullable Object tree, String path, int sign, Map<Leaf, Integer> into) {
    if (tree instanceof Map<?, ?> object) {
      object.forEach((name, value) -> count(value, path + '\0' + name, sign, into));
    } else if (tree instanceof List<?> array) {
      array.forEach(element -> count(element, path, sign, into));
    } else {
      into.merge(new Leaf(path, tree), sign, Integer::sum);
    }
  }
}
