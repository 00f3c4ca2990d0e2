package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.isContainer;
import static io.ratiskv.json.JsonElements.isTypeWrapper;
import static io.ratiskv.json.JsonElements.writable;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import io.ratiskv.client.Codec;
import io.ratiskv.json.JsonTrees.Property;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * The properties that a stored value loses when it is decoded and encoded again, which gives its
 * <i>known</i> form. Some are merely aliases or ignored, and the others are unknown to their class.
 * Used once.
 */
final class JsonLosses<T> {
  /** Bounds how often a value is decoded. With more names, several are tested together. */
  private static final int MAX_TESTS = 32;

  /**
   * A property of a stored object.
   *
   * @param known the object's known form; null if it has none
   * @param isInUnread whether it is inside a property that the mapper skips, as a computed one is
   */
  private record Loss(
      Map<?, ?> stored,
      @Nullable Map<?, ?> known,
      String name,
      @Nullable Object value,
      boolean isInUnread) {}

  private final Codec<T> codec;
  private final JsonTrees trees;
  private final byte[] known;
  private final Set<String> skippedNames;
  private final @Nullable Object storedTree;
  private final @Nullable Object knownTree;
  private final List<Loss> losses = new ArrayList<>();

  /**
   * Compares a stored value with its known form.
   *
   * @param skipped each occurrence of a property that the mapper has reported as unknown
   */
  JsonLosses(Codec<T> codec, JsonTrees trees, byte[] stored, byte[] known, List<Property> skipped) {
    this.codec = codec;
    this.trees = trees;
    this.known = known;
    this.skippedNames = skipped.stream().map(Property::name).collect(toSet());
    this.storedTree = trees.parse(stored);
    this.knownTree = trees.parse(known);
    compare(storedTree, knownTree, false);
  }

  @Nullable Object knownTree() {
    return knownTree;
  }

  private void compare(@Nullable Object stored, @Nullable Object known, boolean isUnread) {
    if (stored instanceof Map<?, ?> all) {
      Map<?, ?> object = known instanceof Map<?, ?> same ? same : null;
      all.forEach((key, value) -> {
        String name = key.toString();
        if (object == null || !object.containsKey(name)) {
          losses.add(new Loss(all, object, name, value, isUnread));
        }
        if (isContainer(value) && (object == null || object.containsKey(name))) {
          compare(
              value,
              object == null ? null : object.get(name),
              isUnread || skippedNames.contains(name) || trees.ignores(name));
        }
      });
    } else if (stored instanceof List<?> all) {
      List<?> array = known instanceof List<?> same ? same : List.of();
      if (isTypeWrapper(all) && isTypeWrapper(array)) {
        compare(all.get(1), array.get(1), isUnread);
      } else if (!all.equals(array)) {
        JsonElements.matchDecoded(all, array, (element, form) -> compare(element, form, isUnread));
      }
    }
  }

  /**
   * Returns the unknown properties by object of the known tree.
   *
   * @param skipped the reported properties that the update must keep
   * @throws IllegalArgumentException if an unknown property has no such object, or its class hides
   *     it
   */
  IdentityHashMap<Map<?, ?>, UnknownProperties> unknown(List<Property> skipped) {
    IdentityHashMap<Map<?, ?>, UnknownProperties> unknown = new IdentityHashMap<>();
    if (!skipped.isEmpty()) {
      locate(skipped, unknown);
    }
    rejectHidden(
        losses.stream()
            .filter(loss -> !loss.isInUnread() && !unknown.containsKey(loss.known()))
            .filter(loss -> loss.value() != null && !trees.ignores(loss.name()))
            .toList());
    return unknown;
  }

  /** A loss counts only if its own class has skipped it: in another, the name can be an alias. */
  private void locate(
      List<Property> skipped, IdentityHashMap<Map<?, ?>, UnknownProperties> unknown) {
    IdentityHashMap<Map<?, ?>, List<Loss>> candidates = new IdentityHashMap<>();
    for (Loss loss : losses) {
      if (loss.known() != null && skippedNames.contains(loss.name())) {
        candidates.computeIfAbsent(loss.known(), _ -> new ArrayList<>()).add(loss);
      }
    }
    JsonProbe probe = JsonProbe.require(trees, knownTree, candidates.keySet(), skipped.getFirst());
    Map<Property, Integer> unplaced = new LinkedHashMap<>();
    skipped.forEach(property -> unplaced.merge(property, 1, Integer::sum));
    probe.unknown().forEach(computed -> unplaced.computeIfPresent(computed, (_, n) -> n - 1));
    probe
        .classes()
        .forEach((object, owner) -> {
          for (Loss loss : candidates.getOrDefault(object, List.of())) {
            if (unplaced.computeIfPresent(new Property(owner, loss.name()), (_, n) -> n - 1)
                != null) {
              unknown
                  .computeIfAbsent(
                      object, _ -> new UnknownProperties(object, owner, new LinkedHashMap<>()))
                  .values()
                  .put(loss.name(), loss.value());
            }
          }
        });
    unplaced.forEach((property, count) -> {
      if (count > 0) {
        throw property.cannotKeep("the mapper writes its object in another place or form");
      }
    });
  }

  /**
   * Throws if the value decodes alike without a property, and the property's class reports no
   * unknown ones. A custom deserializer, for example, skips them silently. The entry of a declared
   * map is no property: its class has received it, and may drop it.
   */
  private void rejectHidden(List<Loss> unexplained) {
    if (unexplained.isEmpty()) {
      return;
    }
    IdentityHashMap<Map<?, ?>, Loss> byObject = new IdentityHashMap<>();
    unexplained.forEach(loss -> byObject.put(loss.stored(), loss));
    JsonProbe probe = JsonProbe.of(trees, storedTree, byObject.keySet());
    Set<String> mapKeys = namesOfOnlyMapKeys();
    Map<String, List<Loss>> byName =
        unexplained.stream()
            .filter(loss -> !mapKeys.contains(loss.name()))
            .filter(loss -> probe == null || !probe.classes().containsKey(loss.stored()))
            .collect(groupingBy(Loss::name, LinkedHashMap::new, toList()));
    if (byName.isEmpty()) {
      return;
    }
    // A difference proves nothing if the same JSON gives different results, as with a random ID.
    boolean isRepeatable = decodesAlikeWithout(List.of());
    byName.values().stream()
        .gather(Gatherers.windowFixed(Math.ceilDiv(byName.size(), MAX_TESTS)))
        .map(names -> names.stream().flatMap(List::stream).toList())
        .forEach(tested -> {
          if (!isRepeatable || decodesAlikeWithout(tested)) {
            throw Property.cannotKeep(
                tested.getFirst().name(),
                codec.typeName(),
                "the mapping of its object skips properties without reporting them");
          }
        });
  }

  /** Returns the names that the stored value has only as keys of declared maps. */
  private Set<String> namesOfOnlyMapKeys() {
    List<String> keys = JsonForms.attempt(trees::mapKeysIn, trees.print(storedTree));
    Map<String, Integer> others = new HashMap<>();
    countNames(storedTree, others);
    if (keys != null) {
      keys.forEach(key -> others.merge(key, -1, Integer::sum));
    }
    others.values().removeIf(count -> count > 0);
    return others.keySet();
  }

  private static void countNames(@Nullable Object tree, Map<String, Integer> counts) {
    if (tree instanceof Map<?, ?> object) {
      object.keySet().forEach(name -> counts.merge(name.toString(), 1, Integer::sum));
    }
    JsonElements.childrenOf(tree).forEach(child -> countNames(child, counts));
  }

  private boolean decodesAlikeWithout(List<Loss> tested) {
    IdentityHashMap<Map<?, ?>, Map<?, ?>> originals = new IdentityHashMap<>();
    for (Loss loss : tested) {
      originals.computeIfAbsent(loss.stored(), object -> new LinkedHashMap<>(object));
      loss.stored().remove(loss.name());
    }
    byte[] without = trees.print(storedTree);
    // The order of the properties can matter, so they cannot simply be added again.
    originals.forEach((object, original) -> {
      object.clear();
      writable(object).putAll(original);
    });
    return Arrays.equals(
        known, JsonForms.attempt(json -> codec.encode(codec.decode(json)), without));
  }
}
