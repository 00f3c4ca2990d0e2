package io.ratiskv.redis.lua;

import static io.ratiskv.redis.lua.Lua.NIL;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A table. All methods are raw: they ignore the metatable. Traversal visits the keys 1, 2, … first,
 * and then the others in the order of their first insertion.
 */
public final class LuaTable {
  /** The values of the keys 1, 2, …; some may be nil. */
  private final List<Object> array = new ArrayList<>();

  /**
   * All other keys and their values, alternating. A removed key stays, so traversal can continue.
   */
  private final List<Object> pairs = new ArrayList<>();

  private final Map<Object, Integer> positions = new HashMap<>();

  /** The largest n such that the keys 1 to n all have values. */
  private int border;

  /** The number of positive integer keys that have values. */
  private int positives;

  /** The size that this table's array part would have in Redis; 0 if it is unknown. */
  private int capacity;

  @Nullable LuaTable metatable;

  /** Creates a table with these values at the keys 1, 2, …. */
  public static LuaTable of(List<?> values) {
    LuaTable table = new LuaTable();
    table.setList(values, 0);
    return table;
  }

  public void metatable(LuaTable table) {
    metatable = table;
  }

  /** Stores the positional elements of a constructor, starting at index {@code from}. */
  void setList(List<?> values, int from) {
    for (int i = from; i < values.size(); i++) {
      set(i + 1.0, values.get(i));
    }
  }

  LuaTable withCapacity(int size) {
    capacity = size;
    return this;
  }

  /** Records an assignment. A new key outside the array can make Redis resize the array. */
  void assigning(Object key) {
    if (capacity > 0 && (index(key) == 0 || index(key) > capacity) && get(key) == NIL) {
      capacity = 0;
    }
  }

  public Object get(Object key) {
    int index = index(key);
    if (index > 0 && index <= array.size()) {
      return array.get(index - 1);
    }
    Integer position = positions.get(normal(key));
    return position == null ? NIL : pairs.get(position + 1);
  }

  /** Sets a value, or removes it if it is nil. The key must be neither nil nor NaN. */
  public LuaTable set(Object key, Object value) {
    assigning(key);
    int index = index(key);
    Object old = get(key);
    Integer position = positions.get(normal(key));
    if (index > 0 && index <= array.size()) {
      array.set(index - 1, value);
    } else if (position != null && index != array.size() + 1) {
      pairs.set(position + 1, value);
    } else if (index == array.size() + 1) {
      append(value);
    } else {
      positions.put(normal(key), pairs.size());
      pairs.addAll(List.of(normal(key), value));
    }
    if (index > 0) {
      positives += (value == NIL ? 0 : 1) - (old == NIL ? 0 : 1);
      border = value == NIL ? Math.min(border, index - 1) : border;
      while (border < array.size() && array.get(border) != NIL) {
        border++;
      }
    }
    return this;
  }

  /** Appends to the array, and moves any keys that now directly follow it into the array too. */
  private void append(Object value) {
    array.add(value);
    for (Object next = get(array.size() + 1.0); next != NIL; next = get(array.size() + 1.0)) {
      pairs.set(positions.getOrDefault(array.size() + 1.0, 0) + 1, NIL);
      array.add(next);
    }
  }

  /**
   * Returns the length; -1 if the table has holes and Redis's memory layout is unknown. The layout
   * is known for a table from a constructor, such as {@code {...}}, until it gets a new key.
   */
  int length() {
    if (positives == border) {
      return border;
    }
    if (capacity == 0) {
      return -1;
    }
    if (get((double) capacity) != NIL) {
      return get(capacity + 1.0) == NIL ? capacity : -1;
    }
    // Like Lua, bisect the array. This finds an arbitrary border: a value followed by nil.
    int present = 0;
    int absent = capacity;
    while (absent - present > 1) {
      int middle = (present + absent) / 2;
      if (get((double) middle) == NIL) {
        absent = middle;
      } else {
        present = middle;
      }
    }
    return present;
  }

  /** Returns the key and value after a key; nil at the end; null if the key is not in the table. */
  @Nullable List<Object> next(Object key) {
    int index = index(key);
    int from = 0;
    if (key != NIL && (index == 0 || index > array.size())) {
      Integer position = positions.get(normal(key));
      if (position == null) {
        return null;
      }
      index = array.size();
      from = position + 2;
    }
    for (int i = index; i < array.size(); i++) {
      if (array.get(i) != NIL) {
        return List.of(i + 1.0, array.get(i));
      }
    }
    for (int i = from; i < pairs.size(); i += 2) {
      if (pairs.get(i + 1) != NIL) {
        return List.of(pairs.get(i), pairs.get(i + 1));
      }
    }
    return List.of(NIL);
  }

  /** Returns the key if it is a positive int; else 0. */
  private static int index(Object key) {
    return key instanceof Double number && number > 0 && number == number.intValue()
        ? number.intValue()
        : 0;
  }

  /** Normalizes a key: negative zero is the same key as zero. */
  private static Object normal(Object key) {
    return key instanceof Double number && number == 0 ? (Object) 0.0 : key;
  }
}
