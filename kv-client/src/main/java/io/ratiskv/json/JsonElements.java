package io.ratiskv.json;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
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

  static boolean isContainer(@Nullable Object tree) {
    return tree instanceof Map || tree instanceof List;
  }

  @SuppressWarnings("unchecked") // The maps of a tree accept anything.
  static Map<Object, @Nullable Object> writable(Map<?, ?> object) {
    return (Map<Object, @Nullable Object>) object;
  }

  /** Returns whether an array has the form in which Jackson pairs a type ID with a value. */
  static boolean isTypeWrapper(List<?> array) {
    return array.size() == 2 && array.get(0) instanceof String && isContainer(array.get(1));
  }

  /**
   * Pairs each element with an equal one of the second array, and equal elements in their order.
   *
   * @return the elements of the first array that have no partner
   */
  static List<@Nullable Object> matchUnchanged(
      JsonContents contents,
      List<?> first,
      List<?> second,
      BiConsumer<@Nullable Object, @Nullable Object> pairs) {
    int same = 0;
    while (same < Math.min(first.size(), second.size())
        && Objects.equals(first.get(same), second.get(same))) {
      pairs.accept(first.get(same), second.get(same));
      same++;
    }
    List<?> rest = second.subList(same, second.size());
    Map<Integer, Deque<Integer>> places = placesOf(rest.stream().map(contents::idOf).toList());
    List<@Nullable Object> missing = new ArrayList<>();
    for (Object element : first.subList(same, first.size())) {
      Deque<Integer> equal = places.get(contents.idOf(element));
      if (equal == null || equal.isEmpty()) {
        missing.add(element);
      } else {
        pairs.accept(element, rest.get(equal.remove()));
      }
    }
    return missing;
  }

  /**
   * Pairs stored elements with their form after decoding and encoding, which can add, drop and
   * convert properties, and reorder a set. An element that is not recognized is paired with null.
   */
  static void matchDecoded(
      List<?> stored, List<?> known, BiConsumer<@Nullable Object, @Nullable Object> pairs) {
    if (includes(stored, known)) {
      for (int i = 0; i < stored.size(); i++) {
        pairs.accept(stored.get(i), known.get(i));
      }
    } else {
      matchByStableParts(stored, known, pairs);
    }
  }

  /** Returns whether two trees are equal, except for properties that only the first has. */
  private static boolean includes(@Nullable Object whole, @Nullable Object part) {
    if (whole instanceof Map<?, ?> all && part instanceof Map<?, ?> some) {
      for (Map.Entry<?, ?> property : some.entrySet()) {
        if (!includes(all.get(property.getKey()), property.getValue())) {
          return false;
        }
      }
      return true;
    }
    if (whole instanceof List<?> all && part instanceof List<?> some) {
      return all.size() == some.size()
          && IntStream.range(0, all.size()).allMatch(i -> includes(all.get(i), some.get(i)));
    }
    return Objects.equals(whole, part);
  }

  /**
   * Compares only the properties whose values, over the whole array, are the same on both sides.
   */
  private static void matchByStableParts(
      List<?> stored, List<?> known, BiConsumer<@Nullable Object, @Nullable Object> pairs) {
    List<List<Leaf>> storedLeaves = stored.stream().map(JsonElements::leavesOf).toList();
    List<List<Leaf>> knownLeaves = known.stream().map(JsonElements::leavesOf).toList();
    Map<Leaf, Integer> surplus = new HashMap<>();
    storedLeaves.forEach(leaves -> leaves.forEach(leaf -> surplus.merge(leaf, 1, Integer::sum)));
    knownLeaves.forEach(leaves -> leaves.forEach(leaf -> surplus.merge(leaf, -1, Integer::sum)));
    Set<String> converted = new HashSet<>();
    surplus.forEach((leaf, count) -> {
      if (count != 0) {
        converted.add(leaf.path());
      }
    });
    JsonContents contents = new JsonContents();
    Function<List<Leaf>, String> stablePart =
        leaves ->
            Arrays.toString(
                leaves.stream()
                    .filter(leaf -> !converted.contains(leaf.path()))
                    .mapToLong(leaf -> contents.idOf(leaf.path(), leaf.value()))
                    .sorted()
                    .toArray());
    Map<String, Deque<Integer>> places = placesOf(knownLeaves.stream().map(stablePart).toList());
    places.values().removeIf(alike -> !areEqual(known, alike));
    for (int i = 0; i < stored.size(); i++) {
      Deque<Integer> alike = places.get(stablePart.apply(storedLeaves.get(i)));
      pairs.accept(
          stored.get(i), alike == null || alike.isEmpty() ? null : known.get(alike.remove()));
    }
  }

  private static boolean areEqual(List<?> elements, Deque<Integer> places) {
    Object first = elements.get(places.element());
    return places.stream().allMatch(place -> Objects.equals(first, elements.get(place)));
  }

  private static <K> Map<K, Deque<Integer>> placesOf(List<K> keys) {
    Map<K, Deque<Integer>> places = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      places.computeIfAbsent(keys.get(i), _ -> new ArrayDeque<>(1)).add(i);
    }
    return places;
  }

  private static List<Leaf> leavesOf(@Nullable Object element) {
    List<Leaf> leaves = new ArrayList<>();
    addLeaves(element, "", leaves);
    return leaves;
  }

  private static void addLeaves(@Nullable Object tree, String path, List<Leaf> leaves) {
    if (tree instanceof Map<?, ?> object) {
      object.forEach((name, value) -> addLeaves(value, path + '\0' + name, leaves));
    } else if (tree instanceof List<?> array) {
      array.forEach(element -> addLeaves(element, path, leaves));
    } else {
      leaves.add(new Leaf(path, tree));
    }
  }
}
