package io.ratiskv.json;

import static io.ratiskv.json.JsonElements.childrenOf;
import static io.ratiskv.json.JsonElements.isContainer;
import static io.ratiskv.json.JsonElements.isTypeWrapper;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Rejects an update that may have moved an object with unknown properties. Used once.
 *
 * <p>JSON has no identity, so any such object that the update changes or removes may have left its
 * place. It is then <i>departed</i>, and must not reappear: no other object of its class may be
 * new, or receive a value that the departed one has lost. Only a map's entry that repeats its key
 * has an identity, so such entries may share values.
 */
final class JsonMoves {
  /** An object with unknown properties, and its successor, which is empty if there is none. */
  private record Departure(UnknownProperties unknown, Map<?, ?> successor) {
    boolean keepsItsScalars() {
      return unknown.object().entrySet().stream()
          .filter(property -> property.getValue() != null && !isContainer(property.getValue()))
          .allMatch(property -> property.getValue().equals(successor.get(property.getKey())));
    }
  }

  /**
   * An object that the update adds or changes.
   *
   * @param before what was in its place; empty if nothing was
   * @param parent the nearest object that contains it
   * @param hasNewName whether the parent lacked the property that contains it
   */
  private record Change(
      Map<?, ?> before, Map<?, ?> after, @Nullable Change parent, boolean hasNewName) {
    boolean isNew() {
      return Collections.disjoint(before.keySet(), after.keySet());
    }

    @SuppressWarnings("ReferenceEquality") // An equal object can be in another place.
    boolean follows(Departure departure) {
      return after == departure.successor();
    }

    /** Returns the old object whose new property contains this one; null if there is none. */
    @Nullable Change extendedObject() {
      if (parent != null && parent.before.isEmpty()) {
        return parent.extendedObject();
      }
      return hasNewName ? parent : null;
    }
  }

  /** A property's name and value in an object of a class. */
  private record Trace(Class<?> owner, long property) {}

  private static final Pattern INTEGER = Pattern.compile("0|-?[1-9][0-9]{0,18}");

  private final JsonTrees trees;
  private final JsonContents contents;
  private final IdentityHashMap<Map<?, ?>, UnknownProperties> bySuccessor;
  private final List<Departure> departures = new ArrayList<>();
  private final List<Change> changes = new ArrayList<>();

  /** The new or changed objects that repeat their keys, and the parent of each. */
  private final IdentityHashMap<Object, Map<?, ?>> keyed = new IdentityHashMap<>();

  JsonMoves(
      JsonTrees trees,
      JsonContents contents,
      Collection<UnknownProperties> all,
      IdentityHashMap<Map<?, ?>, UnknownProperties> bySuccessor) {
    this.trees = trees;
    this.contents = contents;
    this.bySuccessor = bySuccessor;
    IdentityHashMap<UnknownProperties, Map<?, ?>> successors = new IdentityHashMap<>();
    bySuccessor.forEach((successor, unknown) -> successors.put(unknown, successor));
    for (UnknownProperties unknown : all) {
      Map<?, ?> successor = successors.get(unknown);
      if (!unknown.object().equals(successor)) {
        departures.add(new Departure(unknown, successor == null ? Map.of() : successor));
      }
    }
  }

  /** Throws an {@link IllegalArgumentException} if a departed object may have reappeared. */
  void reject(@Nullable Object known, @Nullable Object update) {
    if (departures.isEmpty()) {
      return;
    }
    findChanges(known, update, null, false);
    Set<Object> names = new HashSet<>();
    departures.forEach(departure -> names.addAll(departure.unknown().object().keySet()));
    // This spares the usual update a probe, and keeps it away from maps, which may reject it.
    changes.removeIf(change ->
        (departures.size() == 1 && change.follows(departures.getFirst()))
            || (!change.after().isEmpty() && Collections.disjoint(names, change.after().keySet())));
    if (changes.isEmpty()) {
      return;
    }
    rejectCopies();
    IdentityHashMap<Map<?, ?>, Class<?>> classes = classesOfChanges(update);
    rejectReceivedValues(classes, homesOfDeparted(update));
    rejectNewObjects(update, classes);
  }

  private IdentityHashMap<Map<?, ?>, Class<?>> classesOfChanges(@Nullable Object update) {
    IdentityHashMap<Map<?, ?>, Class<?>> classes = new IdentityHashMap<>();
    bySuccessor.forEach((successor, unknown) -> classes.put(successor, unknown.owner()));
    List<Map<?, ?>> others = new ArrayList<>();
    for (Change change : changes) {
      if (!change.after().isEmpty() && !classes.containsKey(change.after())) {
        others.add(change.after());
      }
    }
    if (!others.isEmpty()) {
      classes.putAll(
          JsonProbe.require(trees, update, others, departures.getFirst().unknown().first())
              .classes());
    }
    return classes;
  }

  private void findChanges(
      @Nullable Object known, @Nullable Object update, @Nullable Change parent, boolean isNewName) {
    if (Objects.equals(known, update)) {
      return;
    }
    if (update instanceof Map<?, ?> after) {
      Map<?, ?> before = known instanceof Map<?, ?> object ? object : Map.of();
      Change change = new Change(before, after, parent, isNewName);
      changes.add(change);
      after.forEach((name, value) -> {
        if (value instanceof Map<?, ?> entry
            && !entry.equals(before.get(name))
            && repeatsKey(name.toString(), before.get(name), entry)) {
          keyed.put(entry, after);
        }
        findChanges(before.get(name), value, change, !before.containsKey(name));
      });
    } else if (update instanceof List<?> after) {
      List<?> before = known instanceof List<?> array ? array : List.of();
      if (isTypeWrapper(before) && isTypeWrapper(after) && before.get(0).equals(after.get(0))) {
        findChanges(before.get(1), after.get(1), parent, isNewName);
      } else {
        JsonElements.matchUnchanged(contents, after, before, (_, _) -> {})
            .forEach(element -> findChanges(null, element, parent, isNewName));
      }
    }
  }

  /** Returns whether an entry has its key in a property that the update does not change. */
  private boolean repeatsKey(String key, @Nullable Object before, Map<?, ?> after) {
    List<@Nullable Object> forms = new ArrayList<>();
    forms.add(key);
    if (INTEGER.matcher(key).matches()) {
      forms.add(trees.parse(key.getBytes(UTF_8)));
    }
    return after.entrySet().stream()
        .filter(property -> forms.contains(property.getValue()))
        .anyMatch(
            property -> !(before instanceof Map<?, ?> old) || old.entrySet().contains(property));
  }

  /** An equal object counts whatever its class is, because an untyped property has none. */
  private void rejectCopies() {
    Map<Integer, Map<Integer, UnknownProperties>> departed = new HashMap<>();
    departures.forEach(each -> add(departed, contents.idOf(each.unknown().object()), each));
    changes.forEach(change -> rejectAt(change, departed.get(contents.idOf(change.after()))));
  }

  @SuppressWarnings("ReferenceEquality") // An equal map can be in another place.
  private void rejectReceivedValues(
      IdentityHashMap<Map<?, ?>, Class<?>> classes, Map<Class<?>, Map<?, ?>> homes) {
    Map<Trace, Map<Integer, UnknownProperties>> lost = new HashMap<>();
    for (Departure departure : departures) {
      UnknownProperties unknown = departure.unknown();
      tracesOf(unknown.owner(), unknown.object(), departure.successor())
          .forEach(trace -> add(lost, trace, departure));
    }
    for (Change change : changes) {
      Class<?> owner = classes.get(change.after());
      Map<?, ?> parent = keyed.get(change.after());
      if (owner != null && (parent == null || parent != homes.get(owner))) {
        tracesOf(owner, change.after(), change.before())
            .forEach(trace -> rejectAt(change, lost.get(trace)));
      }
    }
  }

  /** Returns by class the map in which all its departed objects still repeat their keys. */
  @SuppressWarnings("ReferenceEquality") // An equal map can be in another place.
  private Map<Class<?>, Map<?, ?>> homesOfDeparted(@Nullable Object update) {
    Map<Class<?>, Map<?, ?>> homes = new HashMap<>();
    Set<Class<?>> scattered = new HashSet<>();
    for (Departure departure : departures) {
      Class<?> owner = departure.unknown().owner();
      Map<?, ?> parent = keyed.get(departure.successor());
      if (parent == null || homes.computeIfAbsent(owner, _ -> parent) != parent) {
        scattered.add(owner);
      }
    }
    homes.keySet().removeAll(scattered);
    // The name of a class's property is a role, which another object can take over.
    homes.values().removeIf(home -> isOfClass(update, home));
    return homes;
  }

  /** Probes one object alone, because any map that rejects the probe's key fails the probe. */
  private boolean isOfClass(@Nullable Object update, Map<?, ?> object) {
    JsonProbe probe = JsonProbe.of(trees, update, List.of(object));
    return probe != null && probe.classes().containsKey(object);
  }

  /** Returns the values that only the first object has, except those that identify nothing. */
  private List<Trace> tracesOf(Class<?> owner, Map<?, ?> object, Map<?, ?> other) {
    List<Trace> traces = new ArrayList<>();
    object.forEach((name, value) -> {
      boolean isEmpty = value == null || (isContainer(value) && childrenOf(value).isEmpty());
      if (!isEmpty && !(value instanceof Boolean) && !Objects.equals(value, other.get(name))) {
        traces.add(new Trace(owner, contents.idOf(name, value)));
      }
    });
    return traces;
  }

  /** Indexes a departure, but only one of those that have the same unknown properties. */
  private <K> void add(Map<K, Map<Integer, UnknownProperties>> index, K key, Departure departure) {
    UnknownProperties unknown = departure.unknown();
    index.computeIfAbsent(key, _ -> new HashMap<>()).put(contents.idOf(unknown.values()), unknown);
  }

  /** A move is harmless if the new place has the same unknown properties. */
  private void rejectAt(Change place, @Nullable Map<Integer, UnknownProperties> moved) {
    if (moved != null) {
      UnknownProperties present = bySuccessor.get(place.after());
      for (UnknownProperties unknown : moved.values()) {
        if (present == null || !present.values().equals(unknown.values())) {
          throw mayHaveMoved(unknown);
        }
      }
    }
  }

  /**
   * Rejects a new object of a departed one's class, unless it is in a new entry of a map that held
   * all the departed ones.
   */
  private void rejectNewObjects(
      @Nullable Object update, IdentityHashMap<Map<?, ?>, Class<?>> classes) {
    Map<Class<?>, List<UnknownProperties>> departed = departedByClass(classes);
    IdentityHashMap<Map<?, ?>, Map<Class<?>, UnknownProperties>> extended = new IdentityHashMap<>();
    for (Change change : changes) {
      List<UnknownProperties> similar = departed.get(classes.get(change.after()));
      if (similar != null && change.isNew() && !bySuccessor.containsKey(change.after())) {
        UnknownProperties first = similar.getFirst();
        Change map = change.extendedObject();
        if (map == null) {
          throw mayHaveMoved(first);
        }
        Map<Class<?>, UnknownProperties> checked =
            extended.computeIfAbsent(map.after(), _ -> new HashMap<>());
        if (checked.put(first.owner(), first) == null) {
          requireInside(map.before(), similar);
        }
      }
    }
    // A map has no class with properties, and may even reject the probe as a key.
    JsonProbe probe = extended.isEmpty() ? null : JsonProbe.of(trees, update, extended.keySet());
    extended.forEach((object, checked) -> {
      if (probe != null && probe.classes().containsKey(object)) {
        throw mayHaveMoved(checked.values().iterator().next());
      }
    });
  }

  /** Omits the nodes of a recursive type whose descendants change while their scalars do not. */
  private Map<Class<?>, List<UnknownProperties>> departedByClass(
      IdentityHashMap<Map<?, ?>, Class<?>> classes) {
    Set<Map<?, ?>> ancestors = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Change change : changes) {
      Class<?> owner = classes.get(change.after());
      for (Change above = change.parent(); owner != null && above != null; above = above.parent()) {
        if (owner.equals(classes.get(above.after())) && !ancestors.add(above.after())) {
          break;
        }
      }
    }
    Map<Class<?>, List<UnknownProperties>> departed = new HashMap<>();
    for (Departure departure : departures) {
      if (!ancestors.contains(departure.successor()) || !departure.keepsItsScalars()) {
        UnknownProperties unknown = departure.unknown();
        departed.computeIfAbsent(unknown.owner(), _ -> new ArrayList<>()).add(unknown);
      }
    }
    return departed;
  }

  private static void requireInside(Map<?, ?> known, List<UnknownProperties> departed) {
    Set<@Nullable Object> inside = Collections.newSetFromMap(new IdentityHashMap<>());
    addDescendants(known, inside);
    for (UnknownProperties unknown : departed) {
      if (!inside.contains(unknown.object())) {
        throw mayHaveMoved(unknown);
      }
    }
  }

  private static void addDescendants(@Nullable Object tree, Set<@Nullable Object> all) {
    for (Object child : childrenOf(tree)) {
      all.add(child);
      addDescendants(child, all);
    }
  }

  private static IllegalArgumentException mayHaveMoved(UnknownProperties unknown) {
    return unknown
        .first()
        .cannotKeep("the update changes or removes its object, which may have moved elsewhere");
  }
}
