package io.ratiskv.statemachine.core.disk;

import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeySelection;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.map.Values;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a {@link Selector} on any ordered map, and counts exactly the work that {@code
 * TreeSelection} would. That work depends on the shape of the radix tree, which follows from the
 * keys: there is an inner node wherever two keys diverge, or one key ends and another continues.
 */
final class WalkSelection extends KeySelection {
  /** How many keys are read ahead in search of a mark, before a separate walk is started. */
  private static final int MAX_READ_AHEAD = 16;

  private record Found(Bytes key, Value value) implements Examined {}

  private final Values values;
  private final KeyWalk walk;

  /** The keys after the current one that {@link #walk} has already passed. */
  private final Deque<Found> ahead = new ArrayDeque<>();

  /** The last examined key. */
  private byte[] last = Bytes.NONE;

  /** How many leading bytes of {@link #last} are accounted for in {@link #comparedBytes}. */
  private int counted;

  private WalkSelection(Values values, KeyWalk walk, Bytes prefix, Selector selector, int limit) {
    super(prefix, selector, limit);
    this.values = values;
    this.walk = walk;
  }

  static KeySelection of(Values values, Bytes prefix, Selector selector, int limit) {
    try (KeyWalk walk = values.walk(new KeyRange(prefix, prefix.prefixEnd(prefix.length())))) {
      WalkSelection selection = new WalkSelection(values, walk, prefix, selector, limit);
      selection.run();
      return selection;
    }
  }

  private void run() {
    while (!ahead.isEmpty() || readAhead()) {
      Found next = ahead.removeFirst();
      countPattern(next.key().array());
      if (!examine(next, next.value())) {
        countLastBranch(next.key());
        return;
      }
    }
  }

  private boolean readAhead() {
    return walk.next() && ahead.add(new Found(walk.key(), walk.value()));
  }

  /** Returns the length of a key that matches the pattern. */
  private int patternEnd() {
    return prefix.length + pattern.length;
  }

  /**
   * Counts the comparisons on the way to a key. The tree compares a branch only if it ends within
   * the pattern, so the bytes of a longer key count once a later key shows where a branch ends.
   */
  private void countPattern(byte[] key) {
    if (pattern.length == 0) {
      return;
    }
    countBranchEndingAt(commonLength(last, key));
    last = key;
    countBranchEndingAt(key.length);
  }

  private void countBranchEndingAt(int end) {
    if (end <= patternEnd()) {
      int comparedEnd = Math.min(end, matchingLength(last) + 1);
      comparedBytes += Math.max(0, comparedEnd - Math.max(counted, prefix.length));
      counted = end;
    }
  }

  /** Counts the branch above the key at which the search stopped, if a later key ends it. */
  private void countLastBranch(Bytes key) {
    if (pattern.length > 0 && key.length() > patternEnd()) {
      Bytes next = firstFrom(key.prefixEnd(patternEnd() + 1), prefix);
      if (next != null) {
        countBranchEndingAt(commonLength(last, next.array()));
      }
    }
  }

  /** Returns how many leading bytes of a key match the prefix and the pattern. */
  private int matchingLength(byte[] key) {
    int end = Math.min(key.length, patternEnd());
    int at = prefix.length;
    while (at < end
        && (pattern[at - prefix.length] == '?' || pattern[at - prefix.length] == key[at])) {
      at++;
    }
    return at;
  }

  @Override
  protected boolean matchesPattern(Examined at) {
    byte[] key = at.key().array();
    return key.length == patternEnd() && matchingLength(key) == key.length;
  }

  /** Visits at most two side branches at each byte of the mark, to find the inner nodes there. */
  @Override
  protected boolean hasMark(Examined at) {
    byte[] key = at.key().array();
    Bytes marked = Bytes.wrap(Arrays.copyOf(key, key.length + mark.length));
    System.arraycopy(mark, 0, marked.array(), key.length, mark.length);
    // For each length of the mark's prefix, the number of branches that leave the path there.
    Map<Integer, Integer> branches = new HashMap<>(Map.of(key.length, 1));
    int deepest = key.length;
    boolean isMarked = false;
    Bytes next = firstFrom(at.key().successor(), key);
    while (next != null) {
      int common = commonLength(next.array(), marked.array());
      deepest = Math.max(deepest, common);
      Bytes from;
      if (common == marked.length()) {
        isMarked = next.length() == common;
        from = marked.prefixEnd(common);
      } else if (branches.merge(common, 1, Integer::sum) < 2) {
        from = next.length() == common ? next.successor() : next.prefixEnd(common + 1);
      } else {
        from = next.compareTo(marked) < 0 ? marked.head(common + 1) : marked.prefixEnd(common);
      }
      next = firstFrom(from, key);
    }
    for (Map.Entry<Integer, Integer> each : branches.entrySet()) {
      markNodes += each.getValue() > 1 || each.getKey() < deepest ? 1 : 0;
    }
    return isMarked;
  }

  /**
   * Returns the first key that is not below {@code from}, if it starts with {@code start}.
   *
   * @param from above the current key; empty for a position after all keys
   */
  private @Nullable Bytes firstFrom(Bytes from, byte[] start) {
    if (from.length() == 0 || commonLength(from.array(), start) < start.length) {
      return null;
    }
    Bytes first = firstFrom(from);
    return first != null && commonLength(first.array(), start) == start.length ? first : null;
  }

  private @Nullable Bytes firstFrom(Bytes from) {
    for (Found each : ahead) {
      if (each.key().compareTo(from) >= 0) {
        return each.key();
      }
    }
    while (ahead.size() < MAX_READ_AHEAD) {
      if (!readAhead()) {
        return null;
      }
      if (ahead.getLast().key().compareTo(from) >= 0) {
        return ahead.getLast().key();
      }
    }
    Bytes end = Bytes.wrap(prefix).prefixEnd(prefix.length);
    try (KeyWalk rest = values.walk(new KeyRange(from, end))) {
      return rest.next() ? rest.key() : null;
    }
  }

  private static int commonLength(byte[] one, byte[] other) {
    int mismatch = Arrays.mismatch(one, other);
    return mismatch < 0 ? one.length : mismatch;
  }
}
