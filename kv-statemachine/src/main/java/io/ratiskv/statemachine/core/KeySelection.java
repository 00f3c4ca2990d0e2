package io.ratiskv.statemachine.core;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.WorkSteps;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.RadixTree.Branch;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a {@link Selector} on the tree. Only the selected key is assembled, so the cost of
 * examining a key does not depend on its length.
 */
final class KeySelection {
  record Match(Bytes key, Value value) {}

  /**
   * A key that meets the selector's requirements.
   *
   * @param rank the candidate's position in key order
   */
  private record Candidate(Position position, Value value, int rank) {}

  private static final Comparator<Candidate> OLDEST_FIRST =
      Comparator.<Candidate>comparingLong(each -> each.value().version())
          .thenComparingInt(Candidate::rank);

  /** A node or a value, with the path that leads to it. */
  private static final class Position {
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
  }

  private final Selector selector;
  private final byte[] prefix;
  private final byte[] pattern;
  private final byte[] mark;
  private final int limit;
  private final long wanted;

  /** The best candidates so far in version order, as a heap whose head is the last of them. */
  private final PriorityQueue<Candidate> first;

  private @Nullable Candidate found;
  private int candidates;
  private int examined;
  private long markNodes;
  private long comparedBytes;

  private KeySelection(Bytes prefix, Selector selector, int limit) {
    this.selector = selector;
    this.prefix = prefix.array();
    this.pattern = selector.getPattern().toByteArray();
    this.mark = selector.getUnlessSuffix().toByteArray();
    this.limit = limit;
    this.wanted = Integer.toUnsignedLong(selector.getSkip()) + 1;
    boolean isOldestFirst = selector.getOrder() == Selector.Order.OLDEST;
    this.first = new PriorityQueue<>(isOldestFirst ? OLDEST_FIRST.reversed() : OLDEST_FIRST);
  }

  /** Selects among the keys with a prefix, and examines at most {@code limit + 1} of them. */
  static KeySelection of(Store store, Bytes prefix, Selector selector, int limit) {
    KeySelection selection = new KeySelection(prefix, selector, limit);
    Position start = selection.descend(store.root());
    if (start != null) {
      selection.walk(start);
    }
    return selection;
  }

  /** Returns the number of examined keys. If it exceeds the limit, the result is unknown. */
  int examined() {
    return examined;
  }

  /** Returns the work that was done, in the units of {@link WorkBudget}. */
  long work() {
    return examined + markNodes + comparedBytes / WorkSteps.PATTERN_BYTES_PER_UNIT;
  }

  /** Returns the selected key; null if there is none. */
  @Nullable Match found() {
    if (found == null) {
      return null;
    }
    byte[] key = new byte[found.position().length];
    for (Position at = found.position(); at.parent != null; at = at.parent) {
      if (at.slot != RadixNode.HERE) {
        byte[] shared = at.branch.shared;
        key[at.parent.length] = at.parentNode().label(at.slot);
        System.arraycopy(shared, 0, key, at.parent.length + 1, shared.length);
      }
    }
    return new Match(Bytes.wrap(key), found.value());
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

  /** Examines one key, and returns whether the search continues. */
  private boolean examine(Position at, Value value) {
    if (++examined > limit) {
      return false;
    }
    if (!qualifies(at, value)) {
      return true;
    }
    Candidate candidate = new Candidate(at, value, ++candidates);
    if (selector.getOrder() == Selector.Order.KEY) {
      found = candidates == wanted ? candidate : null;
      return found == null;
    }
    first.add(candidate);
    if (candidates > wanted) {
      first.remove();
    }
    found = candidates >= wanted ? first.peek() : null;
    return true;
  }

  private boolean qualifies(Position at, Value value) {
    long before = selector.getBeforeVersion();
    return (pattern.length == 0 || (at.matches && at.length - prefix.length == pattern.length))
        && (!selector.getLeased() || value.isLeased())
        && (before == 0 || Long.compareUnsigned(value.version(), before) < 0)
        // Only a key that ends in an inner node can be a prefix of other keys.
        && (mark.length == 0 || at.slot != RadixNode.HERE || !hasMark(at.parentNode()));
  }

  private boolean hasMark(RadixNode node) {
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
