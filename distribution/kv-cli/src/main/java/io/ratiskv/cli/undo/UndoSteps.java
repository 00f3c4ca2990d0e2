package io.ratiskv.cli.undo;

import io.ratiskv.protocol.Limits;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Orders the keys of an undo, and divides them into <i>steps</i>, which are restored atomically.
 * Transactions that share keys form one step, as far as that fits in a commit. The steps that free
 * space come first, so that an undo works in a full store. The trim mark of a log comes last, so
 * that no reader gets past it before the items are back.
 *
 * <p>The order depends only on the set of lines, because an {@link UndoPosition} refers to it.
 */
final class UndoSteps {
  /** The conditions and operations of one step. The stored progress of an undo depends on it. */
  static final int MAX_PARTS = 1024;

  private static final int MAX_BYTES = Limits.MAX_BATCH_BYTES - Limits.MAX_KEY_BYTES;

  private final int[] order;

  /** A disjoint-set forest of the keys. Each tree is a step. */
  private final int[] parents;

  UndoSteps(UndoPlan plan) {
    parents = IntStream.range(0, plan.keys()).toArray();
    joinTransactions(plan);
    // An estimate: the lines do not show present TTLs, or which keys will expire or be skipped.
    int[] growth = new int[plan.keys()];
    for (int key = 0; key < plan.keys(); key++) {
      growth[root(key)] += plan.commitParts(key) > 0 ? plan.growthBytes(key, false, false) : 0;
    }
    int[] bySteps = sort(IntStream.range(0, plan.keys()).toArray(), this::root);
    BitSet isLast = new BitSet();
    IntStream.range(0, plan.keys())
        .filter(key -> LogKeys.isTrimMark(plan.name(key)))
        .forEach(key -> isLast.set(root(key)));
    order = sort(bySteps, key -> isLast.get(root(key)) ? 3 : 1 + Integer.signum(growth[root(key)]));
  }

  /** Joins widely shared keys last, so that a counter separates no record from its index entry. */
  private void joinTransactions(UndoPlan plan) {
    int[] parts = Arrays.stream(parents).map(plan::commitParts).toArray();
    int[] bytes = Arrays.stream(parents).map(plan::commitBytes).toArray();
    int[] uses = new int[plan.keys()];
    plan.forEachTransaction((keys, version) -> Arrays.stream(keys).forEach(key -> uses[key]++));
    for (int maxUses : new int[] {4, 64, Integer.MAX_VALUE}) {
      plan.forEachTransaction((all, version) -> {
        int[] keys = Arrays.stream(all).filter(key -> uses[key] <= maxUses).toArray();
        long commitParts = Arrays.stream(keys).mapToLong(plan::commitParts).sum();
        if (fits(commitParts, Arrays.stream(keys).mapToLong(plan::commitBytes).sum())) {
          int[] sorted = sort(keys, key -> Math.min(uses[key], 64));
          Arrays.stream(sorted).forEach(key -> join(root(sorted[0]), root(key), parts, bytes));
        }
      });
    }
  }

  /** Returns whether a commit can have this size, besides the record. Any one key fits. */
  boolean fits(long commitParts, long commitBytes) {
    return commitParts <= MAX_PARTS - ProgressKey.PARTS && commitBytes <= MAX_BYTES;
  }

  private void join(int one, int other, int[] parts, int[] bytes) {
    if (one != other && fits((long) parts[one] + parts[other], (long) bytes[one] + bytes[other])) {
      parents[other] = one;
      parts[one] += parts[other];
      bytes[one] += bytes[other];
    }
  }

  private int root(int key) {
    int at = key;
    while (parents[at] != at) {
      parents[at] = parents[parents[at]];
      at = parents[at];
    }
    return at;
  }

  /** A stable counting sort by a small number, which needs little heap for millions of keys. */
  private static int[] sort(int[] keys, IntUnaryOperator number) {
    int[] starts = new int[Arrays.stream(keys).map(number).max().orElse(0) + 2];
    Arrays.stream(keys).forEach(key -> starts[number.applyAsInt(key) + 1]++);
    Arrays.setAll(starts, i -> i == 0 ? 0 : starts[i - 1] + starts[i]);
    int[] sorted = new int[keys.length];
    Arrays.stream(keys).forEachOrdered(key -> sorted[starts[number.applyAsInt(key)]++] = key);
    return sorted;
  }

  /** Returns the keys from one position to before another. */
  IntStream keys(int start, int end) {
    return Arrays.stream(order, start, end);
  }

  /** Returns the position after the step that starts at this one. */
  int endOfStep(int start) {
    int end = start + 1;
    while (end < order.length && root(order[end]) == root(order[start])) {
      end++;
    }
    return end;
  }
}
