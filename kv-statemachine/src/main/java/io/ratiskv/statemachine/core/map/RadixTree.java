package io.ratiskv.statemachine.core.map;

import io.ratiskv.protocol.v1.Selector;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A map ordered by unsigned key bytes: an adaptive radix tree (Leis, Kemper and Neumann, ICDE 2013)
 * that can be frozen without a copy.
 *
 * <p>Keys are not stored whole. The path from the root to a value spells its key, and the value
 * holds the suffix that no other key shares.
 *
 * <p>Each node belongs to the generation of the tree in which it was created. A write changes nodes
 * of the current generation in place, and copies older ones on its path. {@link #freeze} returns
 * the root and starts the next generation, so nothing below that root ever changes again.
 *
 * <p>One thread reads and writes. Any thread may read a frozen tree that was safely published to
 * it. No method is recursive, so keys may have any length.
 */
public final class RadixTree implements Values {
  private int generation;

  /** The root, whose shared prefix is always empty. */
  private RadixNode root = new RadixNode(0, Bytes.NONE);

  @SuppressWarnings("UnusedVariable") // Keeps the compiler from removing the reads of a prefetch.
  private int prefetched;

  /** A child of a node: an inner node, or a value if only one key continues this way. */
  abstract static class Branch {
    /**
     * The compressed path: the bytes after this branch's label that all keys below it share. For a
     * value, the rest of its key. Must not be modified.
     */
    final byte[] shared;

    Branch(byte[] shared) {
      this.shared = shared;
    }

    /** Returns this branch with other shared bytes, modifiable in the given generation. */
    protected abstract Branch moved(byte[] newShared, int generation);

    /**
     * Returns how many of the shared bytes match the key from {@code depth}; -1 if all match and
     * the key ends there.
     */
    final int mismatch(byte[] key, int depth) {
      return Arrays.mismatch(shared, 0, shared.length, key, depth, key.length);
    }
  }

  @Override
  public @Nullable Value get(Bytes key) {
    return get(root, key);
  }

  @Override
  public Lookup lookUp(List<Bytes> keys) {
    prefetch(keys);
    return new TreeLookup(this, keys);
  }

  @Override
  public void prefetch(List<Bytes> keys) {
    if (keys.size() > 1) {
      prefetched = TreePrefetch.run(root, keys);
    }
  }

  /** Returns the value of a key in the tree with this root; null if there is none. */
  public static @Nullable Value get(RadixNode root, Bytes key) {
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

  @Override
  public @Nullable Value put(Bytes key, Value value) {
    byte[] bytes = key.array();
    RadixNode node = ownRoot();
    int depth = 0;
    while (depth < bytes.length) {
      int slot = node.find(bytes[depth]);
      Branch child = node.at(slot);
      if (child == null) {
        break;
      }
      depth++;
      int same = child.mismatch(bytes, depth);
      if (child instanceof Value old && same < 0) {
        node.replace(slot, value.moved(old.shared, generation));
        return old;
      }
      if (child instanceof RadixNode next && (same < 0 || same == next.shared.length)) {
        node = own(node, slot, next);
        depth += next.shared.length;
      } else {
        // Split the path: a new node holds both branches at the byte where they differ.
        RadixNode fork = new RadixNode(generation, Bytes.slice(child.shared, 0, same));
        fork.put(child, child.shared, same);
        fork.put(value, bytes, depth + same);
        node.replace(slot, fork);
        return null;
      }
    }
    Value old = depth == bytes.length ? node.here : null;
    node.put(value, bytes, depth);
    return old;
  }

  @Override
  public @Nullable Value remove(Bytes key) {
    Value value = get(key);
    if (value == null) {
      return null;
    }
    byte[] bytes = key.array();
    RadixNode parent = null;
    int parentSlot = 0;
    RadixNode node = ownRoot();
    int slot = RadixNode.HERE;
    for (int depth = 0; depth < bytes.length; depth += 1 + node.shared.length) {
      slot = node.find(bytes[depth]);
      if (!(node.at(slot) instanceof RadixNode next)) {
        break;
      }
      parent = node;
      parentSlot = slot;
      node = own(node, slot, next);
      slot = RadixNode.HERE;
    }
    node.remove(slot);
    if (parent != null) {
      parent.replace(parentSlot, node.compacted());
    }
    return value;
  }

  /** Returns the child as a modifiable node, copying it if it belongs to an older generation. */
  private RadixNode own(RadixNode parent, int slot, RadixNode child) {
    if (child.generation == generation) {
      return child;
    }
    RadixNode copy = child.moved(child.shared, generation);
    parent.replace(slot, copy);
    return copy;
  }

  private RadixNode ownRoot() {
    if (root.generation != generation) {
      root = root.moved(Bytes.NONE, generation);
    }
    return root;
  }

  /** Returns the root, for reading. It is invalid once the tree changes. */
  public RadixNode root() {
    return root;
  }

  /** Starts iterating over a range of keys. The iterator is invalid once the tree changes. */
  RadixWalk walk(KeyRange range, boolean descending) {
    return new RadixWalk(root, range, descending);
  }

  @Override
  public KeyWalk walk(KeyRange range) {
    return walk(range, false);
  }

  @Override
  public KeySelection select(Bytes prefix, Selector selector, int limit) {
    return TreeSelection.of(root, prefix, selector, limit);
  }

  @Override
  public long heapBytes(long dataBytes) {
    return dataBytes;
  }

  @Override
  public long evictedBytes() {
    return 0;
  }

  /** Returns the root of the current contents, which later writes don't change. */
  @Override
  public RadixNode freeze() {
    if (root.generation == generation) {
      generation++;
    }
    return root;
  }
}
