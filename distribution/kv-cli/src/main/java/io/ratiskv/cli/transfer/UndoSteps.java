package io.ratiskv.cli.transfer;

import io.ratiskv.protocol.Limits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Divides the keys of an undo into groups and steps.
 *
 * <p>A <i>group</i> has the keys of one transaction, and of all transactions that are connected to
 * it by shared keys. A <i>step</i> is a part of a group that is restored atomically: the whole
 * group if that fits in one commit. The steps of a group are taken in order.
 *
 * <p>They depend only on the set of lines, and not on the lines' order, the time or the cluster.
 * {@link EarlierUndo} relies on that, so a release that changes them must still recognize these.
 */
final class UndoSteps {
  /** A key takes up to two conditions and two operations. */
  static final int MAX_COMMIT_KEYS = Limits.MAX_BATCH_OPERATIONS / 4;

  /** A commit is larger than this only to keep keys together. */
  static final int USUAL_COMMIT_BYTES = 256 << 10;

  private static final int MAX_COMMIT_BYTES = Limits.MAX_BATCH_BYTES - Limits.MAX_KEY_BYTES;

  /** An upper bound on the encoding of a key's conditions and operations, besides their data. */
  private static final int FRAMING_BYTES = 80;

  /** No round number, so that an application's batch is unlikely to look like a step. */
  private static final int STEP_KEYS = 251;

  /** The fewer keys a step has, the more easily another writer imitates it. */
  private static final int FEW_KEYS = 17;

  private final UndoPlan plan;

  /** The next key of each key's group; 0 after the last. */
  private final int[] next;

  private final boolean[] continuesGroup;

  UndoSteps(UndoPlan plan) {
    this.plan = plan;
    next = new int[plan.keys()];
    continuesGroup = new boolean[plan.keys()];
    // A disjoint-set forest, whose roots are the lowest keys of their groups.
    int[] parents = new int[plan.keys()];
    Arrays.setAll(parents, key -> key);
    plan.forEachTransaction(
        (keys, version) -> {
          for (int key : keys) {
            int one = root(parents, keys[0]);
            int other = root(parents, key);
            parents[Math.max(one, other)] = Math.min(one, other);
          }
        });
    for (int key = plan.keys() - 1; key > 0; key--) {
      int root = root(parents, key);
      if (root != key) {
        continuesGroup[key] = true;
        next[key] = next[root];
        next[root] = key;
      }
    }
  }

  private static int root(int[] parents, int key) {
    int at = key;
    while (parents[at] != at) {
      parents[at] = parents[parents[at]];
      at = parents[at];
    }
    return at;
  }

  /** Passes on the keys of each group. */
  void forEachGroup(Consumer<int[]> groups) {
    for (int first = 0; first < next.length; first++) {
      if (!continuesGroup[first]) {
        int size = 1;
        for (int key = next[first]; key != 0; key = next[key]) {
          size++;
        }
        int[] group = new int[size];
        group[0] = first;
        for (int i = 1; i < size; i++) {
          group[i] = next[group[i - 1]];
        }
        groups.accept(group);
      }
    }
  }

  /** Returns the steps of a group in order. They leave out the keys that no undo writes. */
  List<int[]> of(int[] group) {
    int[] keys = Arrays.stream(group).filter(plan::isWritable).toArray();
    if (restFits(keys, 0)) {
      return List.of(keys);
    }
    Comparator<Integer> order =
        Comparator.comparingInt(this::growthRank)
            .thenComparingLong(this::scattering)
            .thenComparing(plan::name, Arrays::compareUnsigned);
    keys = Arrays.stream(keys).boxed().sorted(order).mapToInt(key -> key).toArray();
    List<int[]> steps = new ArrayList<>();
    for (int start = 0; start < keys.length; ) {
      int end = restFits(keys, start) ? keys.length : endOfStep(keys, start);
      steps.add(Arrays.copyOfRange(keys, start, end));
      start = end;
    }
    return steps;
  }

  private boolean restFits(int[] keys, int start) {
    if (keys.length - start > MAX_COMMIT_KEYS) {
      return false;
    }
    long bytes = 0;
    for (int i = start; i < keys.length; i++) {
      bytes += commitBytes(keys[i]);
    }
    return bytes <= MAX_COMMIT_BYTES;
  }

  private int endOfStep(int[] keys, int start) {
    int end = start;
    long bytes = 0;
    while (end < keys.length
        && end - start < (bytes < USUAL_COMMIT_BYTES ? STEP_KEYS : FEW_KEYS)
        && bytes + commitBytes(keys[end]) <= MAX_COMMIT_BYTES) {
      bytes += commitBytes(keys[end++]);
    }
    return end;
  }

  /** Returns an upper bound on what a key adds to a commit. Any one key fits in a commit. */
  long commitBytes(int key) {
    return 4L * plan.name(key).length + plan.earlierBytes(key) + FRAMING_BYTES;
  }

  /**
   * Puts the keys that free space before those that need it. Between them are those for which that
   * depends on the present value's TTL, which a line does not show.
   */
  private int growthRank(int key) {
    long restored = plan.dataBytes(key, plan.earlierBytes(key), plan.hadTtl(key));
    if (restored <= plan.dataBytes(key, plan.lastBytes(key), false)) {
      return 0;
    }
    return restored <= plan.dataBytes(key, plan.lastBytes(key), true) ? 1 : 2;
  }

  /** A deletion leaves no version, so created keys go in an order that no consumer follows. */
  private long scattering(int key) {
    if (plan.existed(key)) {
      return Long.MAX_VALUE;
    }
    CRC32C hash = new CRC32C();
    hash.update(plan.name(key));
    return hash.getValue();
  }
}
