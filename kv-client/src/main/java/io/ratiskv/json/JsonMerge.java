package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.childrenOf;
import static io.ratiskv.json.JsonElements.isTypeWrapper;
import static io.ratiskv.json.JsonElements.writable;

import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies the properties that a class does not know from a stored value to its update. Used once.
 *
 * <p>It compares the update with the <i>known</i> tree, which is the stored value decoded and
 * encoded again. An object's <i>successor</i> is the update's object of the same class in the same
 * place. In an array, it is an equal element.
 *
 * <p>A known property always takes the update's form, even if it is unchanged. Its stored form may
 * depend on another property, as an amount depends on its unit.
 */
final class JsonMerge {
  private final JsonTrees trees;
  private final JsonContents contents = new JsonContents();

  /** By object of the known tree. */
  private final IdentityHashMap<Map<?, ?>, UnknownProperties> inKnown;

  /** By successor. */
  private final IdentityHashMap<Map<?, ?>, UnknownProperties> inUpdate = new IdentityHashMap<>();

  JsonMerge(JsonTrees trees, IdentityHashMap<Map<?, ?>, UnknownProperties> inKnown) {
    this.trees = trees;
    this.inKnown = inKnown;
  }

  /**
   * Returns the update with the unknown properties of each object that has a successor.
   *
   * @throws IllegalArgumentException if it is unclear where an unknown property belongs
   */
  byte[] merge(@Nullable Object knownTree, byte[] update) {
    Object updateTree = trees.parse(update);
    follow(knownTree, updateTree);
    if (!inUpdate.isEmpty()) {
      JsonProbe probe =
          JsonProbe.require(
              trees, updateTree, inUpdate.keySet(), inUpdate.values().iterator().next().first());
      inUpdate
          .entrySet()
          .removeIf(found -> !found.getValue().owner().equals(probe.classes().get(found.getKey())));
    }
    new JsonMoves(trees, contents, inKnown.values(), inUpdate).reject(knownTree, updateTree);
    inUpdate.forEach((object, unknown) -> {
      unknown.values().keySet().removeIf(object::containsKey);
      writable(object).putAll(unknown.values());
    });
    return inUpdate.isEmpty() ? update : trees.print(updateTree);
  }

  /** Finds the objects of the update that are in the places of those with unknown properties. */
  private void follow(@Nullable Object known, @Nullable Object update) {
    if (known instanceof Map<?, ?> before && update instanceof Map<?, ?> after) {
      UnknownProperties unknown = inKnown.get(before);
      if (unknown != null) {
        inUpdate.put(after, unknown);
      }
      before.forEach((name, value) -> follow(value, after.get(name)));
    } else if (known instanceof List<?> before && update instanceof List<?> after) {
      if (isTypeWrapper(before) && isTypeWrapper(after)) {
        follow(before.get(1), after.get(1));
      } else if (!after.isEmpty() && firstUnknownIn(before) != null) {
        followElements(before, after);
      }
    }
  }

  /**
   * Throws unless each element with unknown properties is unchanged or clearly removed. A changed
   * element looks like one that was replaced by another, which must not inherit them.
   */
  private void followElements(List<?> before, List<?> after) {
    List<@Nullable Object> missing =
        JsonElements.matchUnchanged(contents, before, after, this::follow);
    if (missing.isEmpty()) {
      return;
    }
    UnknownProperties lost = firstUnknownIn(missing);
    if (lost != null && after.size() > before.size() - missing.size()) {
      throw lost.first().cannotKeep("the update changes or replaces its element of an array");
    }
    Set<Integer> partlyRemoved = idsOf(missing);
    partlyRemoved.retainAll(idsOf(after));
    Map<Integer, @Nullable Object> firstOfKind = new HashMap<>();
    for (Object element : before) {
      int id = contents.idOf(element);
      Object first = partlyRemoved.contains(id) ? firstOfKind.putIfAbsent(id, element) : null;
      if (first != null) {
        requireSameUnknown(first, element);
      }
    }
  }

  private Set<Integer> idsOf(List<?> elements) {
    Set<Integer> ids = new HashSet<>();
    elements.forEach(element -> ids.add(contents.idOf(element)));
    return ids;
  }

  /** Throws unless two equal parts of the known tree are also equal in their stored form. */
  private void requireSameUnknown(@Nullable Object one, @Nullable Object other) {
    if (one instanceof Map<?, ?> first && other instanceof Map<?, ?> second) {
      UnknownProperties these = inKnown.get(first);
      UnknownProperties those = inKnown.get(second);
      UnknownProperties any = these == null ? those : these;
      if (any != null
          && (these == null || those == null || !these.values().equals(those.values()))) {
        throw any.first()
            .cannotKeep(
                "the update removes one of several elements of an array that differ only in"
                    + " unknown properties");
      }
      first.forEach((name, value) -> requireSameUnknown(value, second.get(name)));
    } else if (one instanceof List<?> first && other instanceof List<?> second) {
      for (int i = 0; i < first.size(); i++) {
        requireSameUnknown(first.get(i), second.get(i));
      }
    }
  }

  private @Nullable UnknownProperties firstUnknownIn(@Nullable Object known) {
    UnknownProperties unknown = known instanceof Map<?, ?> object ? inKnown.get(object) : null;
    for (var children = childrenOf(known).iterator(); unknown == null && children.hasNext(); ) {
      unknown = firstUnknownIn(children.next());
    }
    return unknown;
  }
}
