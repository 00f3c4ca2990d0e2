package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.childrenOf;
import static io.ratiskv.json.JsonElements.isTypeWrapper;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds the objects of an update that may be removed objects, changed and in another place. */
final class JsonArrivals {
  private final Set<Map<?, ?>> removed;
  private final Set<Object> removedNames = new HashSet<>();
  private final Set<Map.Entry<?, ?>> removedValues = new HashSet<>();
  private final List<Map<?, ?>> found = new ArrayList<>();

  /** By object of the update that has lost a removed one with its name, the values of new names. */
  private final IdentityHashMap<Map<?, ?>, List<@Nullable Object>> replacements =
      new IdentityHashMap<>();

  private JsonArrivals(Set<Map<?, ?>> removed) {
    this.removed = removed;
    for (Map<?, ?> object : removed) {
      removedNames.addAll(object.keySet());
      removedValues.addAll(object.entrySet());
    }
  }

  /**
   * Returns the objects of the update that share a name with a removed object, and are either new
   * or have taken over its values. The new entries of a map that loses a removed object do not
   * count: they replace it.
   *
   * @param removed objects of the known tree, compared by identity
   * @param withoutMaps returns those of the update's objects that stand for a class with fields
   */
  static List<Map<?, ?>> of(
      Set<Map<?, ?>> removed,
      @Nullable Object known,
      @Nullable Object update,
      Function<Collection<Map<?, ?>>, Collection<Map<?, ?>>> withoutMaps) {
    JsonArrivals arrivals = new JsonArrivals(removed);
    arrivals.search(known, update);
    if (!arrivals.replacements.isEmpty()) {
      for (Map<?, ?> owner : withoutMaps.apply(arrivals.replacements.keySet())) {
        arrivals.search(null, arrivals.replacements.get(owner));
      }
    }
    return arrivals.found;
  }

  private void search(@Nullable Object known, @Nullable Object update) {
    if (update instanceof Map<?, ?> after) {
      searchObject(known instanceof Map<?, ?> before ? before : Map.of(), after);
    } else if (update instanceof List<?> after) {
      List<?> before = known instanceof List<?> array ? array : List.of();
      if (isTypeWrapper(before) && isTypeWrapper(after)) {
        search(before.get(1), after.get(1));
      } else {
        JsonElements.matchUnchanged(after, before, (element, equal) -> {})
            .forEach(element -> search(null, element));
      }
    }
  }

  private void searchObject(Map<?, ?> before, Map<?, ?> after) {
    if (!Collections.disjoint(removedNames, after.keySet())
        && (before.isEmpty() || takesOverValues(before, after))) {
      found.add(after);
    }
    boolean losesEntry =
        before.entrySet().stream()
            .anyMatch(entry -> !after.containsKey(entry.getKey()) && hasRemoved(entry.getValue()));
    after.forEach((name, value) -> {
      if (losesEntry && !before.containsKey(name)) {
        replacements.computeIfAbsent(after, same -> new ArrayList<>()).add(value);
      } else {
        search(before.get(name), value);
      }
    });
  }

  private boolean hasRemoved(@Nullable Object known) {
    return (known instanceof Map<?, ?> object && removed.contains(object))
        || childrenOf(known).stream().anyMatch(this::hasRemoved);
  }

  /** Returns whether an object has gained as many removed values as it has kept of its own. */
  private boolean takesOverValues(Map<?, ?> before, Map<?, ?> after) {
    int gained = 0;
    int kept = 0;
    for (Map.Entry<?, ?> property : after.entrySet()) {
      boolean isUnchanged = Objects.equals(before.get(property.getKey()), property.getValue());
      boolean isRemoved = removedValues.contains(property);
      if (isRemoved && !isUnchanged) {
        gained++;
      } else if (isUnchanged && !isRemoved) {
        kept++;
      }
    }
    return gained > 0 && gained >= kept;
  }
}
