package io.ratiskv.redis.lua;

import java.util.ArrayList;
import java.util.List;

/** The local variables that are visible while one function is compiled. Their indices are slots. */
final class Scope {
  private final List<String> names;
  private final int captured;
  private int slots;

  boolean hasVarargs;

  /** Whether the body of this function has the expression {@code ...}. */
  boolean usesVarargs;

  /** The number of loops in this function that enclose the current statement. */
  int loops;

  /** Creates the scope of a function that is defined where these variables are visible. */
  Scope(List<String> visible) {
    names = new ArrayList<>(visible);
    captured = names.size();
    slots = captured;
  }

  Scope nested() {
    return new Scope(names);
  }

  /** Declares variables, and returns the slot of the first. */
  int declare(List<String> variables) {
    int first = size();
    names.addAll(variables);
    slots = Math.max(slots, size());
    return first;
  }

  /** Returns the slot of a variable; -1 for a global. */
  int slot(String name) {
    return names.lastIndexOf(name);
  }

  int size() {
    return names.size();
  }

  /** Removes the variables that were declared since the scope had the given size. */
  void truncate(int size) {
    names.subList(size, size()).clear();
  }

  int captured() {
    return captured;
  }

  int slots() {
    return slots;
  }
}
