package io.ratiskv.statemachine.core.map;

import io.ratiskv.statemachine.core.map.RadixTree.Branch;
import java.util.List;

/**
 * Loads the paths of some keys in a {@link RadixTree} into the CPU's cache. In a large tree, a
 * lookup waits for one cache miss after another. Here a group of keys descends level by level, so
 * that their misses overlap.
 *
 * <p>It only reads, and nothing depends on what it reads. It does not compare the shared bytes, so
 * a missing key may follow the path of another.
 */
final class TreePrefetch {
  /** The keys that descend together. A CPU cannot wait for more misses at once. */
  private static final int GROUP_KEYS = 32;

  /** For each key that is still descending: its bytes, its branch, and the depth of that branch. */
  private final byte[][] keys;

  private final Branch[] branches;
  private final int[] depths;

  private TreePrefetch(int size) {
    keys = new byte[size][];
    branches = new Branch[size];
    depths = new int[size];
  }

  /**
   * Reads the paths of the keys. Returns a meaningless number, which the caller must store, or the
   * compiler would remove the reads.
   */
  static int run(RadixNode root, List<Bytes> keys) {
    TreePrefetch prefetch = new TreePrefetch(Math.min(GROUP_KEYS, keys.size()));
    int sum = 0;
    for (int from = 0; from < keys.size(); from += GROUP_KEYS) {
      sum += prefetch.group(root, keys.subList(from, Math.min(keys.size(), from + GROUP_KEYS)));
    }
    return sum;
  }

  private int group(RadixNode root, List<Bytes> group) {
    int count = group.size();
    for (int i = 0; i < count; i++) {
      keys[i] = group.get(i).array();
      branches[i] = root;
      depths[i] = 0;
    }
    int sum = 0;
    // The misses of a single key cannot overlap.
    while (count > 1) {
      count = descend(count);
      sum += touch(count);
    }
    return sum;
  }

  /** Moves the first keys down one level, drops those whose path ends, and counts the rest. */
  private int descend(int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int depth = depths[i] + branches[i].shared.length;
      if (branches[i] instanceof RadixNode node && depth < keys[i].length) {
        Branch child = node.at(node.find(keys[i][depth]));
        if (child != null) {
          keys[kept] = keys[i];
          branches[kept] = child;
          depths[kept] = depth + 1;
          kept++;
        }
      }
    }
    return kept;
  }

  /**
   * Reads the first branches and their arrays. The loops are short, because a CPU overlaps only the
   * misses of nearby instructions.
   */
  private int touch(int count) {
    int sum = 0;
    for (int i = 0; i < count; i++) {
      sum += branches[i].shared.length;
    }
    for (int i = 0; i < count; i++) {
      sum += branches[i] instanceof RadixNode node ? node.touch() : ((Value) branches[i]).length();
    }
    return sum;
  }
}
