package io.ratiskv.statemachine.core;

/** Reads the frozen tree of a store. */
final class Frozen {
  private Frozen() {}

  interface Visitor<E extends Exception> {
    void visit(Bytes key, Value value) throws E;
  }

  /** Visits all values in key order. */
  static <E extends Exception> void forEach(RadixNode root, Visitor<E> visitor) throws E {
    for (RadixWalk walk = new RadixWalk(root, KeyRange.ALL, false); walk.next(); ) {
      visitor.visit(walk.key(), walk.value());
    }
  }
}
