package io.ratiskv.statemachine.core.map;

import io.ratiskv.statemachine.core.map.RadixTree.Branch;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the keys of a range in a {@link RadixTree}, in ascending or descending order. The
 * tree must not change meanwhile, unless it is frozen.
 */
public final class RadixWalk implements KeyWalk {
  /** The nodes from the root to the current position. */
  private final Deque<Cursor> path = new ArrayDeque<>();

  private final KeyRange range;
  private final boolean descending;

  /** Whether the iteration has reached the range. */
  private boolean begun;

  private Bytes key = Bytes.EMPTY;
  private @Nullable Value value;

  public RadixWalk(RadixNode root, KeyRange range, boolean descending) {
    this.range = range;
    this.descending = descending;
    path.addLast(new Cursor(root, root.shared));
  }

  /**
   * The position in one node. In ascending order, the value whose key ends there comes first, then
   * the children; in descending order it comes last.
   */
  private final class Cursor {
    private final RadixNode node;

    /** The prefix that all keys in this subtree share. */
    private final byte[] prefix;

    /** The slot that {@link #next} returned last; initially the slot before the first. */
    private int slot;

    /** Positions the cursor at the start of the range, if that lies in this subtree. */
    Cursor(RadixNode node, byte[] prefix) {
      this.node = node;
      this.prefix = prefix;
      byte[] start = (descending ? range.end() : range.from()).array();
      if (Arrays.mismatch(prefix, start) == prefix.length) {
        int found = node.find(start[prefix.length]);
        slot = Math.abs(found) - 1;
        if (descending) {
          slot = found > 0 ? found + 1 : -found;
        }
      } else {
        // The whole subtree is either before or after the start of the range.
        boolean isBefore =
            start.length > 0 && Arrays.compareUnsigned(prefix, start) < 0 != descending;
        slot = isBefore == descending ? -1 : node.last() + 1;
      }
    }

    /** Advances to the next node or value and returns it; null at the end. */
    @Nullable Branch next() {
      slot += descending ? -1 : 1;
      if (slot == RadixNode.HERE && node.here == null && !descending) {
        slot++;
      }
      return node.at(slot);
    }
  }

  @Override
  public boolean next() {
    while (!path.isEmpty()) {
      Cursor at = path.getLast();
      Branch next = at.next();
      if (next == null) {
        path.removeLast();
        continue;
      }
      byte[] bytes = at.node.key(at.prefix, at.slot);
      if (next instanceof RadixNode node) {
        path.addLast(new Cursor(node, bytes));
        continue;
      }
      key = Bytes.wrap(bytes);
      // Skip the first keys if they lie just before the range.
      if (!begun) {
        begun = descending ? range.reaches(key) : key.compareTo(range.from()) >= 0;
      }
      if (begun) {
        if (descending ? key.compareTo(range.from()) >= 0 : range.reaches(key)) {
          value = (Value) next;
          return true;
        }
        path.clear();
      }
    }
    value = null;
    return false;
  }

  @Override
  public Bytes key() {
    return key;
  }

  @Override
  public Value value() {
    if (value == null) {
      throw new IllegalStateException("the walk is not at a key");
    }
    return value;
  }
}
