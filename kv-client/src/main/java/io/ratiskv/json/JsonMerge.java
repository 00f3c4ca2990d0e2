package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.childrenOf;
import static io.ratiskv.json.JsonElements.isTypeWrapper;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toSet;

import io.ratiskv.internal.KeyText;
import io.ratiskv.json.JsonTrees.Property;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies the properties that a class does not know from a stored value to its update. Used once.
 *
 * <p>It compares three trees: the <i>stored</i> value, its <i>known</i> part, which is the value
 * decoded and encoded again, and the <i>update</i>. The first two show where the unknown properties
 * belong, and the last two what the application has done with those objects.
 *
 * <p>A known property always takes the update's form, even if it is unchanged. Its stored form may
 * depend on another property, as an amount depends on its unit.
 */
final class JsonMerge {
  /** Starts a name that no class has, so the mapper reports the class of an object that has it. */
  private static final String PROBE = "\0probe ";

  /** The properties that an object of the known tree lacks, in their stored form and order. */
  private record Unknown(Class<?> owner, Map<Object, @Nullable Object> values) {
    Property any() {
      return new Property(owner, "" + values.keySet().iterator().next());
    }
  }

  /** The classes of some objects of a tree, and the unknown properties of that tree. */
  private record Inspection(IdentityHashMap<Map<?, ?>, Class<?>> classes, List<Property> unknown) {}

  private final JsonTrees trees;

  /** How often the mapper has skipped each property of the stored value. */
  private final Map<Property, Integer> skipped = new LinkedHashMap<>();

  private final Set<String> skippedNames;

  /** By object of the known tree, its missing properties with one of the skipped names. */
  private final IdentityHashMap<Map<?, ?>, Map<Object, @Nullable Object>> candidates =
      new IdentityHashMap<>();

  /** The objects with unknown properties that have no successor in the update yet. */
  private final IdentityHashMap<Map<?, ?>, Unknown> inKnown = new IdentityHashMap<>();

  private final IdentityHashMap<Map<?, ?>, Unknown> inUpdate = new IdentityHashMap<>();

  JsonMerge(JsonTrees trees, List<Property> unknown) {
    this.trees = trees;
    unknown.forEach(property -> skipped.merge(property, 1, Integer::sum));
    this.skippedNames = unknown.stream().map(Property::name).collect(toSet());
  }

  /**
   * Returns the update with the unknown properties of each object that it retains. An object whose
   * class changes is not retained.
   *
   * @throws IllegalArgumentException if it is unclear where an unknown property belongs
   */
  byte[] merge(byte[] stored, byte[] known, byte[] update) {
    Object knownTree = trees.parse(known);
    findCandidates(trees.parse(stored), knownTree);
    confirmCandidates(inspect(knownTree, candidates.keySet()));
    Object updateTree = trees.parse(update);
    follow(knownTree, updateTree);
    if (!inKnown.isEmpty()) {
      rejectMoves(knownTree, updateTree);
      rejectChangedMoves(knownTree, updateTree);
    }
    if (inUpdate.isEmpty()) {
      return update;
    }
    Inspection inspection = inspect(updateTree, inUpdate.keySet());
    inUpdate.forEach((object, unknown) -> {
      if (unknown.owner().equals(inspection.classes().get(object))) {
        unknown.values().keySet().removeIf(object::containsKey);
        writable(object).putAll(unknown.values());
      }
    });
    return trees.print(updateTree);
  }

  private void findCandidates(@Nullable Object stored, @Nullable Object known) {
    if (stored instanceof Map<?, ?> all && known instanceof Map<?, ?> object) {
      all.forEach((name, value) -> {
        if (object.containsKey(name)) {
          findCandidates(value, object.get(name));
        } else if (skippedNames.contains(name)) {
          candidates.computeIfAbsent(object, same -> new LinkedHashMap<>()).put(name, value);
        }
      });
    } else if (stored instanceof List<?> all && known instanceof List<?> array) {
      if (isTypeWrapper(all) && isTypeWrapper(array)) {
        findCandidates(all.get(1), array.get(1));
      } else if (!all.equals(array)) {
        JsonElements.matchDecoded(all, array, this::findCandidates);
      }
    }
  }

  /**
   * Keeps the candidates that their own class has skipped: the same name can be an alias in another
   * class. Throws unless that accounts for everything that the mapper has skipped.
   */
  private void confirmCandidates(Inspection known) {
    Map<Property, Integer> lost = new LinkedHashMap<>(skipped);
    known.unknown().forEach(computed -> lost.merge(computed, -1, Integer::sum));
    candidates.forEach((object, values) -> {
      Class<?> owner = known.classes().get(object);
      if (owner == null) {
        return;
      }
      values.keySet().removeIf(name -> !skipped.containsKey(new Property(owner, "" + name)));
      for (Object name : values.keySet()) {
        lost.merge(new Property(owner, "" + name), -1, Integer::sum);
        inKnown.put(object, new Unknown(owner, values));
      }
    });
    lost.forEach((property, count) -> {
      if (count > 0) {
        throw cannotKeep(property, "the mapper writes its object in another place or form");
      }
    });
  }

  /** Finds the objects of the update that succeed those with unknown properties. */
  private void follow(@Nullable Object known, @Nullable Object update) {
    if (known instanceof Map<?, ?> before && update instanceof Map<?, ?> after) {
      Unknown unknown = inKnown.remove(before);
      if (unknown != null) {
        inUpdate.put(after, unknown);
      }
      before.forEach((name, value) -> follow(value, after.get(name)));
    } else if (known instanceof List<?> before && update instanceof List<?> after) {
      if (isTypeWrapper(before) && isTypeWrapper(after)) {
        follow(before.get(1), after.get(1));
      } else if (!after.isEmpty()) {
        followElements(before, after);
      }
    }
  }

  /**
   * Throws unless each element with unknown properties is unchanged or clearly removed. A changed
   * element looks like one that was replaced by another, which must not inherit them.
   */
  private void followElements(List<?> before, List<?> after) {
    Map<@Nullable Object, Property> withUnknown = new HashMap<>();
    for (Object element : before) {
      Property property = anyUnknownIn(element);
      if (property != null) {
        withUnknown.put(element, property);
      }
    }
    if (withUnknown.isEmpty()) {
      return;
    }
    List<@Nullable Object> missing = JsonElements.matchUnchanged(before, after, this::follow);
    boolean hasNewElement = after.size() > before.size() - missing.size();
    Set<@Nullable Object> remaining = new HashSet<>(after);
    for (Object element : missing) {
      Property property = withUnknown.get(element);
      if (property != null && hasNewElement) {
        throw cannotKeep(property, "the update changes or replaces its element of an array");
      }
      if (property != null && remaining.contains(element)) {
        throw cannotKeep(property, "the update removes one of several equal elements of an array");
      }
    }
  }

  /** Throws if a removed object with unknown properties may have changed in another place. */
  private void rejectChangedMoves(@Nullable Object known, @Nullable Object update) {
    List<Map<?, ?>> arrivals =
        JsonArrivals.of(inKnown.keySet(), known, update, objects -> withoutMaps(update, objects));
    if (arrivals.isEmpty()) {
      return;
    }
    Set<Class<?>> classes = new HashSet<>(inspect(update, arrivals).classes().values());
    for (Unknown removed : inKnown.values()) {
      if (classes.contains(removed.owner())) {
        throw cannotKeep(
            removed.any(),
            "the update removes its object, and puts one of the same class in another place");
      }
    }
  }

  /** A map reports no probe, and may reject it as a key. Then all objects count as maps. */
  private Collection<Map<?, ?>> withoutMaps(@Nullable Object tree, Collection<Map<?, ?>> objects) {
    Inspection inspection = JsonForms.attempt(each -> inspect(tree, each), objects);
    return inspection == null ? List.of() : inspection.classes().keySet();
  }

  /**
   * Throws if a removed object with unknown properties reappears elsewhere. It may have moved, or
   * be another object that must not inherit them.
   */
  private void rejectMoves(@Nullable Object known, @Nullable Object update) {
    Map<Object, Integer> newCopies = new HashMap<>();
    inKnown.keySet().forEach(removed -> newCopies.merge(removed, 1, Integer::sum));
    countCopies(known, -1, newCopies);
    countCopies(update, 1, newCopies);
    newCopies.forEach((removed, copies) -> {
      if (copies > 0) {
        throw cannotKeep(
            requireNonNull(anyUnknownIn(removed)),
            "the update removes its object, and adds an equal one in another place");
      }
    });
  }

  private static void countCopies(@Nullable Object tree, int sign, Map<Object, Integer> counts) {
    if (tree instanceof Map) {
      counts.computeIfPresent(tree, (object, count) -> count + sign);
    }
    childrenOf(tree).forEach(child -> countCopies(child, sign, counts));
  }

  private @Nullable Property anyUnknownIn(@Nullable Object known) {
    Unknown unknown = known instanceof Map<?, ?> object ? inKnown.get(object) : null;
    if (unknown != null) {
      return unknown.any();
    }
    for (Object child : childrenOf(known)) {
      Property property = anyUnknownIn(child);
      if (property != null) {
        return property;
      }
    }
    return null;
  }

  private Inspection inspect(@Nullable Object tree, Collection<Map<?, ?>> objects) {
    Map<String, Map<?, ?>> byProbe = new HashMap<>();
    objects.forEach(object -> byProbe.put(PROBE + byProbe.size(), object));
    byProbe.forEach((probe, object) -> writable(object).put(probe, null));
    List<Property> reported = JsonForms.attempt(trees::unknownIn, trees.print(tree));
    byProbe.forEach((probe, object) -> object.remove(probe));
    if (reported == null) {
      throw cannotKeep(skipped.keySet().iterator().next(), "the mapper cannot read the result");
    }
    Inspection inspection = new Inspection(new IdentityHashMap<>(), new ArrayList<>());
    for (Property property : reported) {
      Map<?, ?> object = byProbe.get(property.name());
      if (object == null) {
        inspection.unknown().add(property);
      } else {
        inspection.classes().put(object, property.owner());
      }
    }
    return inspection;
  }

  @SuppressWarnings("unchecked") // The maps of a tree accept anything.
  private static Map<Object, @Nullable Object> writable(Map<?, ?> object) {
    return (Map<Object, @Nullable Object>) object;
  }

  private static IllegalArgumentException cannotKeep(Property property, String reason) {
    return new IllegalArgumentException(
        ("Cannot keep the stored JSON property %s, which %s does not know: %s. Declare the property,"
                + " or name it in @JsonIgnoreProperties if it is obsolete. To replace the whole"
                + " value, use set(), or delete it before the put")
            .formatted(KeyText.quote(property.name()), property.owner().getName(), reason));
  }
}
