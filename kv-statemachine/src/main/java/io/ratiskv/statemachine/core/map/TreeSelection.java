package io.ratiskv.statemachine.core.map;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.map.RadixTree.Branch;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a {@link Selector} on a {@link RadixTree}. Only the selected key is assembled, so the
 * cost of examining a key does not depend on its length.
 */
final class TreeSelection extends KeySelection {
  /** A node or a value, with the path that leads to it. */
  private static final class Position implements Examined {
    final @Nullable Position parent;
    final int slot;
    final Branch branch;

    /** The length of the prefix that all keys in this subtree share. */
    final int length;

    /** Whether that prefix matches the pattern so far. */
    boolean matches = true;

    /** For a node, the slot to visit next. */
    int next = RadixNode.HERE;

    Position(@Nullable Position parent, int slot, Branch branch, int length) {
      this.parent = parent;
      this.slot = slot;
      this.branch = branch;
      this.length = length;
    }

    RadixNode parentNode() {
      return (RadixNode) requireNonNull(parent).branch;
    }

    @Override
    public Bytes key() {
      byte[] key = new byte[length];
      for (Position at = this; at.parent != null; at = at.parent) {
        if (at.slot != RadixNode.HERE) {
          byte[] shared = at.branch.shared;
          key[at.parent.length] = at.parentNode().label(at.slot);
          System.arraycopy(shared, 0, key, at.parent.length + 1, shared.length);
        }
      }
      return Bytes.wrap(key);
    }
  }

  private TreeSelection(Bytes prefix, Selector selector, int limit) {
    super(prefix, selector, limit);
  }

  static KeySelection of(RadixNode root, Bytes prefix, Selector selector, int limit) {
    TreeSelection selection = new TreeSelection(prefix, selector, limit);
    Position start = selection.descend(root);
    if (start != null) {
      selection.walk(start);
    }
    return selection;
  }

  /** Returns the subtree that holds all keys with the prefix; null if there are none. */
  private @Nullable Position descend(RadixNode root) {
    Position at = new Position(null, RadixNode.HERE, root, 0);
    while (at.length < prefix.length) {
      if (!(at.branch instanceof RadixNode node)) {
        return null;
      }
      int slot = node.find(prefix[at.length]);
      Branch child = node.at(slot);
      if (child == null || !agrees(child, prefix, at.length + 1)) {
        return null;
      }
      at = enter(at, slot, child);
    }
    return at;
  }

  /**
   * Returns whether the branch's shared bytes match the key from {@code offset}, up to the end of
   * the shorter of the two.
   */
  private static boolean agrees(Branch branch, byte[] key, int offset) {
    int length = Math.min(branch.shared.length, key.length - offset);
    return Arrays.equals(branch.shared, 0, length, key, offset, offset + length);
  }

  private Position enter(Position parent, int slot, Branch child) {
    int added = slot == RadixNode.HERE ? 0 : 1 + child.shared.length;
    Position at = new Position(parent, slot, child, parent.length + added);
    if (pattern.length > 0) {
      at.matches = parent.matches && at.length - prefix.length <= pattern.length;
      for (int i = Math.max(0, prefix.length - parent.length); i < added && at.matches; i++) {
        byte expected = pattern[parent.length + i - prefix.length];
        byte actual = i == 0 ? at.parentNode().label(slot) : child.shared[i - 1];
        at.matches = expected == '?' || expected == actual;
        comparedBytes++;
      }
    }
    return at;
  }

  /** Examines the keys in a subtree, in ascending order. */
  private void walk(Position start) {
    Position at = start;
    while (at != null && at != start.parent) {
      if (at.branch instanceof RadixNode node && at.next <= node.last()) {
        int slot = at.next++;
        Branch child = node.at(slot);
        at = child == null ? at : enter(at, slot, child);
      } else if (at.branch instanceof Value value && !examine(at, value)) {
        return;
      } else {
        at = at.parent;
      }
    }
  }

  @Override
  protected boolean matchesPattern(Examined key) {
    Position at = (Position) key;
    return at.matches && at.length - prefix.length == pattern.length;
  }

  @Override
  protected boolean hasMark(Examined key) {
    Position at = (Position) key;
    // Only a key that ends in an inner node can be a prefix of other keys.
    return at.slot == RadixNode.HERE && isMarkBelow(at.parentNode());
  }

  private boolean isMarkBelow(RadixNode node) {
    Branch at = node;
    int length = 0;
    while (length < mark.length && at instanceof RadixNode inner) {
      markNodes++;
      at = inner.at(inner.find(mark[length]));
      if (at == null || !agrees(at, mark, length + 1)) {
        return false;
      }
      length += 1 + at.shared.length;
    }
    return length == mark.length && !(at instanceof RadixNode last && last.here == null);
  }
}
