package io.ratiskv.statemachine.core.map;

import io.ratiskv.statemachine.core.map.RadixTree.Branch;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An inner node of a {@link RadixTree}, with a child for each byte that follows the common prefix
 * of its keys.
 *
 * <p>The children and their label bytes are in parallel sorted arrays without spare capacity,
 * because a node is read far more often than it gains children. Child slots are numbered from 1;
 * slot 0 is {@link #HERE}.
 */
public final class RadixNode extends Branch implements FrozenValues {
  /** The slot of the value whose key ends in this node. */
  static final int HERE = 0;

  private static final int SIGN = 0x80;
  private static final Branch[] NO_CHILDREN = {};

  /** The tree generation that owns this node and may modify it in place. */
  final int generation;

  /** The value of the key that ends at this node; null if there is none. */
  @Nullable Value here;

  /**
   * The bytes that lead to the children, in ascending order. The sign bit is flipped, because
   * Java's bytes are signed and keys are ordered by unsigned bytes. The array is replaced, never
   * changed, because copies of the node share it.
   */
  private byte[] labels = Bytes.NONE;

  private Branch[] children = NO_CHILDREN;

  RadixNode(int generation, byte[] shared) {
    super(shared);
    this.generation = generation;
  }

  @Override
  protected RadixNode moved(byte[] newShared, int forGeneration) {
    RadixNode copy = new RadixNode(forGeneration, newShared);
    copy.here = here;
    copy.labels = labels;
    copy.children = children.clone();
    return copy;
  }

  /** Starts iterating over the tree of which this node is the root. */
  @Override
  public KeyWalk walk(KeyRange range, boolean descending) {
    return new RadixWalk(this, range, descending);
  }

  @Override
  public @Nullable Value get(Bytes key) {
    return RadixTree.get(this, key);
  }

  /**
   * Returns the slot of the child with this label; if there is none, the negated insertion slot.
   */
  int find(byte label) {
    byte wanted = (byte) (label ^ SIGN);
    // Labels are often contiguous, such as decimal digits, so try a direct index first.
    int likely = labels.length == 0 ? -1 : wanted - labels[0];
    if (likely >= 0 && likely < labels.length && labels[likely] == wanted) {
      return likely + 1;
    }
    int found = Arrays.binarySearch(labels, wanted);
    return found < 0 ? found : found + 1;
  }

  /** Returns the branch in a slot; null if the slot is empty or does not exist. */
  @Nullable Branch at(int slot) {
    if (slot == HERE) {
      return here;
    }
    return slot > HERE && slot <= children.length ? children[slot - 1] : null;
  }

  /** Returns the byte that leads to the child in a slot. */
  byte label(int slot) {
    return (byte) (labels[slot - 1] ^ SIGN);
  }

  /** Reads from both arrays for {@link TreePrefetch}, and returns a meaningless number. */
  int touch() {
    return labels.length + children.length;
  }

  /** Returns the last slot. */
  int last() {
    return children.length;
  }

  void replace(int slot, Branch child) {
    children[slot - 1] = child;
  }

  /**
   * Inserts a value or a subtree into this node.
   *
   * @param key the path to {@code added}, whose first {@code depth} bytes lead to this node. If it
   *     is longer, its next byte must not be the label of an existing child
   */
  void put(Branch added, byte[] key, int depth) {
    if (key.length == depth) {
      here = (Value) added.moved(Bytes.NONE, generation);
      return;
    }
    int slot = -1 - find(key[depth]);
    int following = labels.length - slot;
    byte[] moreLabels = Arrays.copyOf(labels, labels.length + 1);
    System.arraycopy(labels, slot, moreLabels, slot + 1, following);
    moreLabels[slot] = (byte) (key[depth] ^ SIGN);
    Branch[] moreChildren = Arrays.copyOf(children, children.length + 1);
    System.arraycopy(children, slot, moreChildren, slot + 1, following);
    moreChildren[slot] = added.moved(Bytes.slice(key, depth + 1, key.length), generation);
    labels = moreLabels;
    children = moreChildren;
  }

  void remove(int slot) {
    if (slot == HERE) {
      here = null;
      return;
    }
    byte[] fewerLabels = Arrays.copyOf(labels, labels.length - 1);
    Branch[] fewerChildren = Arrays.copyOf(children, fewerLabels.length);
    int following = labels.length - slot;
    System.arraycopy(labels, slot, fewerLabels, slot - 1, following);
    System.arraycopy(children, slot, fewerChildren, slot - 1, following);
    labels = fewerLabels;
    children = fewerChildren;
  }

  /**
   * Returns the replacement for this node after a removal: its only value or child if just one is
   * left, otherwise the node itself.
   */
  Branch compacted() {
    if (children.length == 0 && here != null) {
      return here.moved(shared, generation);
    }
    return children.length == 1 && here == null
        ? children[0].moved(key(shared, 1), generation)
        : this;
  }

  /**
   * Returns the path to the branch in a slot, including that branch's shared bytes.
   *
   * @param path the path to this node, including its shared bytes
   */
  byte[] key(byte[] path, int slot) {
    if (slot == HERE) {
      return path;
    }
    byte[] end = children[slot - 1].shared;
    byte[] key = Arrays.copyOf(path, path.length + 1 + end.length);
    key[path.length] = label(slot);
    System.arraycopy(end, 0, key, path.length + 1, end.length);
    return key;
  }
}
