package io.ratiskv.json;

import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Numbers trees by their content, in linear time. A tree itself is a poor key of a hash table: its
 * hash code is a sum, which similar objects share, and is computed again at each level. A tree must
 * not change once it has a number. Not thread-safe.
 */
final class JsonContents {
  private final Map<@Nullable Object, Integer> scalars = new HashMap<>();

  /** By the numbers of their parts, as text, which a hash table can also sort. */
  private final Map<String, Integer> containers = new HashMap<>();

  private final IdentityHashMap<Object, Integer> numbered = new IdentityHashMap<>();

  /** Returns a number that two trees share exactly if they are equal. */
  int idOf(@Nullable Object tree) {
    if (tree == null || !JsonElements.isContainer(tree)) {
      return scalars.computeIfAbsent(tree, _ -> nextId());
    }
    Integer id = numbered.get(tree);
    if (id == null) {
      id = containers.computeIfAbsent(partsOf(tree), _ -> nextId());
      numbered.put(tree, id);
    }
    return id;
  }

  /** Returns a number that two properties share exactly if their names and values are equal. */
  long idOf(Object name, @Nullable Object value) {
    return (long) idOf(name) << Integer.SIZE | idOf(value);
  }

  private String partsOf(Object container) {
    StringBuilder text = new StringBuilder();
    if (container instanceof Map<?, ?> object) {
      long[] properties = new long[object.size()];
      int next = 0;
      for (Map.Entry<?, ?> property : object.entrySet()) {
        properties[next++] = idOf(property.getKey(), property.getValue());
      }
      Arrays.sort(properties);
      text.append('{');
      for (long property : properties) {
        append(append(text, (int) (property >> Integer.SIZE)), (int) property);
      }
    } else {
      text.append('[');
      ((List<?>) container).forEach(element -> append(text, idOf(element)));
    }
    return text.toString();
  }

  private static StringBuilder append(StringBuilder text, int id) {
    return text.append((char) (id >> Character.SIZE)).append((char) id);
  }

  private int nextId() {
    return scalars.size() + containers.size();
  }
}
