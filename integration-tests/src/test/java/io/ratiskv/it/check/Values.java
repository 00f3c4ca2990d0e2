package io.ratiskv.it.check;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Interns the values of a key as small integers: equal values have equal numbers, so the search
 * never compares strings.
 *
 * <p>A value is a node in a byte trie, spelled by the path from {@link #EMPTY}. An append walks
 * down from the node of the old value. If it leaves the trie, no get has read that value or an
 * extension of it. Such <em>unread</em> values can only be told apart by their length, so those of
 * one length share a number. Otherwise each order of the same appends would be another state.
 */
final class Values {
  /** The key is missing. */
  static final int ABSENT = 0;

  /** The key has an empty value. */
  static final int EMPTY = 1;

  /** An unread value is this number minus its length. */
  private static final int UNREAD = -2;

  /** Marks the end of a child list; {@link #ABSENT} is never a child. */
  private static final int NONE = ABSENT;

  private static final int FIRST_CAPACITY = 256;

  private int size = 2;
  private int[] parent = new int[FIRST_CAPACITY];
  private int[] child = new int[FIRST_CAPACITY];
  private int[] sibling = new int[FIRST_CAPACITY];
  private int[] length = new int[FIRST_CAPACITY];
  private byte[] last = new byte[FIRST_CAPACITY];

  /** Adds a value to the trie. Call it for all values that were read before the first append. */
  int of(byte[] value) {
    int node = EMPTY;
    for (byte next : value) {
      int below = find(node, next);
      node = below == NONE ? add(node, next) : below;
    }
    return node;
  }

  /** Returns the value after appending the bytes. An absent value counts as empty. */
  int append(int value, byte[] tail) {
    int node = value == ABSENT ? EMPTY : value;
    for (int i = 0; i < tail.length && node > NONE; i++) {
      node = find(node, tail[i]);
    }
    return node > NONE ? node : UNREAD - (length(value) + tail.length);
  }

  private int find(int above, byte next) {
    int below = child[above];
    while (below != NONE && last[below] != next) {
      below = sibling[below];
    }
    return below;
  }

  private int add(int above, byte next) {
    if (size == parent.length) {
      grow(2 * size);
    }
    int node = size++;
    parent[node] = above;
    sibling[node] = child[above];
    child[above] = node;
    length[node] = length[above] + 1;
    last[node] = next;
    return node;
  }

  private void grow(int capacity) {
    parent = Arrays.copyOf(parent, capacity);
    child = Arrays.copyOf(child, capacity);
    sibling = Arrays.copyOf(sibling, capacity);
    length = Arrays.copyOf(length, capacity);
    last = Arrays.copyOf(last, capacity);
  }

  /** Returns whether zero or more appends can turn {@code prefix} into {@code value}. */
  boolean isPrefix(int prefix, int value) {
    if (prefix <= UNREAD || prefix == ABSENT || value == ABSENT) {
      return prefix == ABSENT;
    }
    int node = value;
    for (int steps = length[value] - length[prefix]; steps > 0; steps--) {
      node = parent[node];
    }
    return node == prefix;
  }

  /** Returns the value's length in bytes. */
  int length(int value) {
    return value <= UNREAD ? UNREAD - value : length[value];
  }

  String describe(int value) {
    if (value == ABSENT) {
      return "not found";
    }
    if (value <= UNREAD) {
      return length(value) + " bytes that no get has read";
    }
    byte[] bytes = new byte[length[value]];
    int node = value;
    for (int i = bytes.length - 1; i >= 0; i--) {
      bytes[i] = last[node];
      node = parent[node];
    }
    return '"' + Operation.shorten(new String(bytes, StandardCharsets.UTF_8)) + '"';
  }
}
