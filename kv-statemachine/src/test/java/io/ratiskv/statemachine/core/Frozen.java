package io.ratiskv.statemachine.core;

/** Reads the frozen tree of a store. */
final class Frozen {
  private Frozen() {}

  interface Visitor<E extends Exception> {
    void visit(Bytes key, Value value) throws E;
  }

  /** Visits all values in key order. */
  static <E extends Exception> void forEach(FrozenValues values, Visitor<E> visitor) throws E {
    try (KeyWalk walk = values.walk(KeyRange.ALL, false)) {
      while (walk.next()) {
        visitor.visit(walk.key(), walk.value());
      }
    }
  }
}
