package io.ratiskv.statemachine.core.map;

/** Reads the frozen tree of a store. */
public final class Frozen {
  private Frozen() {}

  public interface Visitor<E extends Exception> {
    void visit(Bytes key, Value value) throws E;
  }

  /** Visits all values in key order. */
  public static <E extends Exception> void forEach(FrozenValues values, Visitor<E> visitor)
      throws E {
    try (KeyWalk walk = values.walk(KeyRange.ALL, false)) {
      while (walk.next()) {
        visitor.visit(walk.key(), walk.value());
      }
    }
  }
}
