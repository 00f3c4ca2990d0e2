package io.ratiskv.cli.transfer;

import io.ratiskv.protocol.Limits;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Orders the keys of an undo, and divides them into <i>steps</i>, which are restored atomically.
 * Transactions that share keys form one step, as far as that fits in a commit. The steps that free
 * space come first, so that an undo works in a full store.
 *
 * <p>The order depends only on the set of lines, because an {@link UndoRecord} is a position in it.
 */
final class UndoSteps {
  /** The conditions and operations that a transaction may have at every feature level. */
  private static final int MAX_PARTS = 1024;

  private static final int MAX_BYTES = Limits.MAX_BATCH_BYTES - Limits.MAX_KEY_BYTES;

  private final int maxParts;
  private int[] order;

  /** A disjoint-set forest of the keys. Each tree is a step. */
  private final int[] parents;

  UndoSteps(UndoPlan plan) {
    parents = IntStream.range(0, plan.keys()).toArray();
    int allParts = Arrays.stream(parents).map(plan::commitParts).sum();
    maxParts = allParts <= MAX_PARTS ? MAX_PARTS : MAX_PARTS - UndoRecord.PARTS;
    joinTransactions(plan);
    order = sort(IntStream.range(0, plan.keys()).toArray(), this::root);
    byte[] ranks = new byte[order.length];
    for (int start = 0; start < order.length; ) {
      int[] step = stepAt(start);
      ranks[root(step[0])] = (byte) growthRank(plan, step);
      start += step.length;
    }
    order = sort(order, key -> ranks[root(key)]);
  }

  /** Joins widely shared keys last, so that a counter separates no record from its index entry. */
  private void joinTransactions(UndoPlan plan) {
    int[] parts = Arrays.stream(parents).map(plan::commitParts).toArray();
    int[] bytes = Arrays.stream(parents).map(plan::commitBytes).toArray();
    int[] uses = new int[plan.keys()];
    plan.forEachTransaction((keys, version) -> Arrays.stream(keys).forEach(key -> uses[key]++));
    for (int maxUses : new int[] {4, 64, Integer.MAX_VALUE}) {
      plan.forEachTransaction(
          (all, version) -> {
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
    return commitParts <= maxParts && commitBytes <= MAX_BYTES;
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

  /**
   * Returns a lower rank for a step that is more certain to need no space. The lines do not show
   * whether a present value has a TTL, an earlier TTL has run out, or a key will be skipped.
   */
  private static int growthRank(UndoPlan plan, int[] step) {
    boolean noneGrows = true;
    long most = 0;
    long likely = 0;
    long least = 0;
    for (int key : Arrays.stream(step).filter(each -> plan.commitParts(each) > 0).toArray()) {
      long restored = plan.dataBytes(key, plan.earlierBytes(key), plan.hadTtl(key));
      long growth = restored - plan.dataBytes(key, plan.lastBytes(key), false);
      noneGrows &= growth <= 0;
      most += growth;
      likely += restored - plan.dataBytes(key, plan.lastBytes(key), plan.hadTtl(key));
      least += (plan.hadTtl(key) ? 0 : restored) - plan.dataBytes(key, plan.lastBytes(key), true);
    }
    return List.of(noneGrows && most < 0, most <= 0, likely <= 0, least < 0, true).indexOf(true);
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

  /** Returns the keys of the step that starts at a position. */
  int[] stepAt(int start) {
    int end = start + 1;
    while (end < order.length && root(order[end]) == root(order[start])) {
      end++;
    }
    return Arrays.copyOfRange(order, start, end);
  }
}
