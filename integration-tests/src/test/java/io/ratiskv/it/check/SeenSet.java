package io.ratiskv.it.check;

/**
 * A set of 128-bit hashes with open addressing. Collisions are ignored: among five million entries,
 * their probability is below 1 in 10^25.
 */
final class SeenSet {
  private static final int FIRST_CAPACITY = 1 << 8;

  /** Two longs per slot; two zeros mark a free slot. */
  private long[] slots = new long[2 * FIRST_CAPACITY];

  private int size;

  /** Adds a hash; returns false if it was already present. */
  boolean add(long high, long low) {
    // Remap the all-zero hash, which marks a free slot. It is as unlikely as a collision.
    long stored = high == 0 && low == 0 ? 1 : low;
    if (!insert(slots, high, stored)) {
      return false;
    }
    size++;
    if (3 * (long) size > slots.length) {
      grow();
    }
    return true;
  }

  int size() {
    return size;
  }

  private static boolean insert(long[] slots, long high, long low) {
    int mask = slots.length - 1;
    int at = (int) (2 * low) & mask;
    while (slots[at] != 0 || slots[at + 1] != 0) {
      if (slots[at] == high && slots[at + 1] == low) {
        return false;
      }
      at = (at + 2) & mask;
    }
    slots[at] = high;
    slots[at + 1] = low;
    return true;
  }

  private void grow() {
    long[] larger = new long[2 * slots.length];
    for (int at = 0; at < slots.length; at += 2) {
      if (slots[at] != 0 || slots[at + 1] != 0) {
        insert(larger, slots[at], slots[at + 1]);
      }
    }
    slots = larger;
  }
}
