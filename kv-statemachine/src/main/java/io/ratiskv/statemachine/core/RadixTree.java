package io.ratiskv.statemachine.core;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Values in the order of their keys' unsigned bytes: an adaptive radix tree (Leis, Kemper and
 * Neumann, ICDE 2013) that can be frozen without a copy.
 *
 * <p>Keys are not stored whole. The path from the root to a value spells its key, and the value has
 * the rest that no other key shares.
 *
 * <p>Each node belongs to the generation of the tree in which it was created. A write changes nodes
 * of the current generation in place, and copies older ones on its path. {@link #freeze} returns
 * the root and begins the next generation, so nothing below that root ever changes again.
 *
 * <p>One thread reads and writes. Any thread may read a frozen tree that was safely published to
 * it. No method is recursive, so keys may have any length.
 */
final class RadixTree {
  private int generation;

  /** Its keys share nothing. */
  private RadixNode root = new RadixNode(0, Bytes.NONE);

  /** What a byte leads to: a node, or the value of the only key that goes on this way. */
  abstract static class Branch {
    /**
     * The bytes that all keys below share, after the one that leads here; to a value, the end of
     * its key. Must not be changed.
     */
    final byte[] shared;

    Branch(byte[] shared) {
      this.shared = shared;
    }

    /** The same for another place in the tree, which may be changed in a generation. */
    abstract Branch moved(byte[] newShared, int generation);

    /**
     * How many of the shared bytes the key has from {@code depth} on; -1 if it has all of them and
     * ends there.
     */
    final int mismatch(byte[] key, int depth) {
      return Arrays.mismatch(shared, 0, shared.length, key, depth, key.length);
    }
  }

  @Nullable Value get(Bytes key) {
    byte[] bytes = key.array();
    Branch at = root;
    int depth = 0;
    while (at instanceof RadixNode node) {
      int same = node.mismatch(bytes, depth);
      if (same < 0) {
        return node.here;
      }
      if (same < node.shared.length) {
        return null;
      }
      depth += same;
      at = node.at(node.find(bytes[depth]));
      depth++;
    }
    return at instanceof Value leaf && leaf.mismatch(bytes, depth) < 0 ? leaf : null;
  }

  /**
   * Puts a value.
   *
   * @return the one that it replaces
   */
  @Nullable Value put(Bytes key, Value value) {
    byte[] bytes = key.array();
    RadixNode node = ownRoot();
    int depth = 0;
    while (depth < bytes.length) {
      int place = node.find(bytes[depth]);
      Branch child = node.at(place);
      if (child == null) {
        break;
      }
      depth++;
      int same = child.mismatch(bytes, depth);
      if (child instanceof Value old && same < 0) {
        node.replace(place, value.moved(old.shared, generation));
        return old;
      }
      if (child instanceof RadixNode next && (same < 0 || same == next.shared.length)) {
        node = own(node, place, next);
        depth += next.shared.length;
      } else {
        // Both go on from a new node, at the byte where they part.
        RadixNode fork = new RadixNode(generation, Bytes.slice(child.shared, 0, same));
        fork.put(child, child.shared, same);
        fork.put(value, bytes, depth + same);
        node.replace(place, fork);
        return null;
      }
    }
    Value old = depth == bytes.length ? node.here : null;
    node.put(value, bytes, depth);
    return old;
  }

  /**
   * Removes a key.
   *
   * @return its value; null if there is no such key
   */
  @Nullable Value remove(Bytes key) {
    Value value = get(key);
    if (value == null) {
      return null;
    }
    byte[] bytes = key.array();
    RadixNode parent = null;
    int parentPlace = 0;
    RadixNode node = ownRoot();
    int place = RadixNode.HERE;
    for (int depth = 0; depth < bytes.length; depth += 1 + node.shared.length) {
      place = node.find(bytes[depth]);
      if (!(node.at(place) instanceof RadixNode next)) {
        break;
      }
      parent = node;
      parentPlace = place;
      node = own(node, place, next);
      place = RadixNode.HERE;
    }
    node.remove(place);
    if (parent != null) {
      parent.replace(parentPlace, node.compacted());
    }
    return value;
  }

  /** The child in a place as a node of this generation, which may be changed. */
  private RadixNode own(RadixNode parent, int place, RadixNode child) {
    if (child.generation == generation) {
      return child;
    }
    RadixNode copy = child.moved(child.shared, generation);
    parent.replace(place, copy);
    return copy;
  }

  private RadixNode ownRoot() {
    if (root.generation != generation) {
      root = root.moved(Bytes.NONE, generation);
    }
    return root;
  }

  /** Returns the root, for reading. It is void once the tree changes. */
  RadixNode root() {
    return root;
  }

  /** Begins a walk over a range of keys. It is void once the tree changes. */
  RadixWalk walk(KeyRange range, boolean descending) {
    return new RadixWalk(root, range, descending);
  }

  /** Returns the root of the present contents, which later writes don't change. */
  RadixNode freeze() {
    if (root.generation == generation) {
      generation++;
    }
    return root;
  }
}
