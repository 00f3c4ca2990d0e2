package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.RadixTree.Branch;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An inner node of a {@link RadixTree}, with a child for each byte that can follow what its keys
 * share.
 *
 * <p>The children are in an array beside their bytes, in order and without spare room, because a
 * node gets new children far less often than it is read. Their places are counted from 1; place 0
 * is {@link #HERE}.
 */
final class RadixNode extends Branch {
  /** The place of the value whose key ends in this node. */
  static final int HERE = 0;

  private static final int SIGN = 0x80;
  private static final Branch[] NO_CHILDREN = {};

  /** The generation of the tree that may change this node. */
  final int generation;

  /** The value whose key ends here. */
  @Nullable Value here;

  /**
   * The bytes that lead to the children, in ascending order. Their sign is changed, because Java's
   * bytes have one, and keys are ordered by unsigned bytes. The array is replaced, never changed,
   * because copies of the node share it.
   */
  private byte[] labels = Bytes.NONE;

  private Branch[] children = NO_CHILDREN;

  RadixNode(int generation, byte[] shared) {
    super(shared);
    this.generation = generation;
  }

  @Override
  RadixNode moved(byte[] newShared, int forGeneration) {
    RadixNode copy = new RadixNode(forGeneration, newShared);
    copy.here = here;
    copy.labels = labels;
    copy.children = children.clone();
    return copy;
  }

  /** The place of the child that a byte leads to; if there is none, minus the one it would get. */
  int find(byte label) {
    byte wanted = (byte) (label ^ SIGN);
    // Often the labels have no gap, as the digits of a number: then no search is needed.
    int likely = labels.length == 0 ? -1 : wanted - labels[0];
    if (likely >= 0 && likely < labels.length && labels[likely] == wanted) {
      return likely + 1;
    }
    int found = Arrays.binarySearch(labels, wanted);
    return found < 0 ? found : found + 1;
  }

  /** What is in a place; null if it is empty, or there is no such place. */
  @Nullable Branch at(int place) {
    if (place == HERE) {
      return here;
    }
    return place > HERE && place <= children.length ? children[place - 1] : null;
  }

  /** Returns the byte that leads to the child in a place. */
  byte label(int place) {
    return (byte) (labels[place - 1] ^ SIGN);
  }

  /** The last place. */
  int last() {
    return children.length;
  }

  void replace(int place, Branch child) {
    children[place - 1] = child;
  }

  /**
   * Puts a value or node into this node.
   *
   * @param key that leads to it, of which {@code depth} bytes lead to this node. If it has more,
   *     the next one must lead to no child yet
   */
  void put(Branch added, byte[] key, int depth) {
    if (key.length == depth) {
      here = (Value) added.moved(Bytes.NONE, generation);
      return;
    }
    int place = -1 - find(key[depth]);
    int behind = labels.length - place;
    byte[] moreLabels = Arrays.copyOf(labels, labels.length + 1);
    System.arraycopy(labels, place, moreLabels, place + 1, behind);
    moreLabels[place] = (byte) (key[depth] ^ SIGN);
    Branch[] moreChildren = Arrays.copyOf(children, children.length + 1);
    System.arraycopy(children, place, moreChildren, place + 1, behind);
    moreChildren[place] = added.moved(Bytes.slice(key, depth + 1, key.length), generation);
    labels = moreLabels;
    children = moreChildren;
  }

  void remove(int place) {
    if (place == HERE) {
      here = null;
      return;
    }
    byte[] fewerLabels = Arrays.copyOf(labels, labels.length - 1);
    Branch[] fewerChildren = Arrays.copyOf(children, fewerLabels.length);
    int behind = labels.length - place;
    System.arraycopy(labels, place, fewerLabels, place - 1, behind);
    System.arraycopy(children, place, fewerChildren, place - 1, behind);
    labels = fewerLabels;
    children = fewerChildren;
  }

  /** What should take the place of this node: the only value or node in it, or itself. */
  Branch compacted() {
    if (children.length == 0 && here != null) {
      return here.moved(shared, generation);
    }
    return children.length == 1 && here == null
        ? children[0].moved(key(shared, 1), generation)
        : this;
  }

  /**
   * The bytes that lead to what is in a place, with those that all keys below it share.
   *
   * @param path the bytes that lead to this node, in the same way
   */
  byte[] key(byte[] path, int place) {
    if (place == HERE) {
      return path;
    }
    byte[] end = children[place - 1].shared;
    byte[] key = Arrays.copyOf(path, path.length + 1 + end.length);
    key[path.length] = label(place);
    System.arraycopy(end, 0, key, path.length + 1, end.length);
    return key;
  }
}
