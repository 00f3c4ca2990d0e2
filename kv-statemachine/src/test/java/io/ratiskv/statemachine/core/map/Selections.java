package io.ratiskv.statemachine.core.map;

/** Gives the tests of other packages access to the parts of a selection's work. */
public final class Selections {
  private Selections() {}

  public static long markNodes(KeySelection selection) {
    return selection.markNodes;
  }

  public static long comparedBytes(KeySelection selection) {
    return selection.comparedBytes;
  }
}
