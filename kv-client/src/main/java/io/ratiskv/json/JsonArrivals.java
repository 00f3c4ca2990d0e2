package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.isTypeWrapper;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the objects of an update that may be removed objects, changed and in another place. */
final class JsonArrivals {
  private final Set<Object> removedNames = new HashSet<>();
  private final Set<Map.Entry<?, ?>> removedValues = new HashSet<>();
  private final List<Map<?, ?>> found = new ArrayList<>();

  private JsonArrivals() {}

  /**
   * Returns the objects of the update that share a name with a removed object, and are either new
   * or have taken over its values. The new entries of a map that loses others do not count: they
   * replace those.
   */
  static List<Map<?, ?>> of(
      Collection<Map<?, ?>> removed, @Nullable Object known, @Nullable Object update) {
    JsonArrivals arrivals = new JsonArrivals();
    for (Map<?, ?> object : removed) {
      arrivals.removedNames.addAll(object.keySet());
      arrivals.removedValues.addAll(object.entrySet());
    }
    arrivals.search(known, update);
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
    boolean losesEntries = !after.keySet().containsAll(before.keySet());
    after.forEach(
        (name, value) -> {
          if (!losesEntries || before.containsKey(name)) {
            search(before.get(name), value);
          }
        });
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
