package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.writable;

import io.ratiskv.json.JsonTrees.Property;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a mapper reports about a tree in which some objects have a property that no class has.
 *
 * @param classes the classes of those objects. Maps, and classes that hide their unknown
 *     properties, are absent
 * @param unknown the tree's own unknown properties
 */
record JsonProbe(IdentityHashMap<Map<?, ?>, Class<?>> classes, List<Property> unknown) {
  private static final String PREFIX = "\0probe ";

  /** Probes objects of a tree; null if the mapper rejects the tree, or a map rejects such a key. */
  static @Nullable JsonProbe of(
      JsonTrees trees, @Nullable Object tree, Collection<Map<?, ?>> objects) {
    Map<String, Map<?, ?>> byName = new HashMap<>();
    objects.forEach(object -> byName.put(PREFIX + byName.size(), object));
    byName.forEach((name, object) -> writable(object).put(name, null));
    List<Property> reported = JsonForms.attempt(trees::unknownIn, trees.print(tree));
    byName.forEach((name, object) -> object.remove(name));
    if (reported == null) {
      return null;
    }
    JsonProbe probe = new JsonProbe(new IdentityHashMap<>(), new ArrayList<>());
    for (Property property : reported) {
      Map<?, ?> object = byName.get(property.name());
      if (object == null) {
        probe.unknown.add(property);
      } else {
        probe.classes.put(object, property.owner());
      }
    }
    return probe;
  }

  /** Like {@link #of}, but fails the update in the name of a property that is at stake. */
  static JsonProbe require(
      JsonTrees trees, @Nullable Object tree, Collection<Map<?, ?>> objects, Property atStake) {
    JsonProbe probe = of(trees, tree, objects);
    if (probe == null) {
      throw atStake.cannotKeep("the mapper cannot read the result");
    }
    return probe;
  }
}
