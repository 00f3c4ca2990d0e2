package io.ratiskv.redis;

import io.ratiskv.client.KeyRange;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A Redis key pattern with {@code *}, {@code ?}, {@code [a-c]}, {@code [^x]} and backslash escapes.
 * Immutable.
 *
 * <p>Matching never backtracks. After its literal prefix, a pattern consists of stars and of
 * elements that match one byte each. State {@code n} means that the first {@code n} elements have
 * matched, and a bit set holds all states that the key's bytes so far can reach.
 */
final class Glob {
  /** The limit on a pattern's length after its literal prefix. */
  static final int MAX_WILDCARD_BYTES = 1024;

  private static final int BYTE_VALUES = 256;

  private final byte[] prefix;

  /** The length of a set of states, in longs. */
  private final int words;

  /** For each byte value, the states that it enters from the preceding state. */
  private final long[] entered;

  /** The states that a star follows, so that any byte keeps them. */
  private final long[] kept;

  private final int lastState;

  /**
   * Compiles a pattern.
   *
   * @throws CommandError if it exceeds {@link #MAX_WILDCARD_BYTES}
   */
  Glob(byte[] pattern) {
    int p = 0;
    while (p < pattern.length && "*?[\\".indexOf(pattern[p]) < 0) {
      p++;
    }
    if (pattern.length - p > MAX_WILDCARD_BYTES) {
      throw new CommandError(
          "ERR the pattern has %d bytes from its first wildcard or backslash on, limit %d; shorten it"
              .formatted(pattern.length - p, MAX_WILDCARD_BYTES));
    }
    prefix = Arrays.copyOf(pattern, p);
    words = (pattern.length - p) / Long.SIZE + 1;
    entered = new long[BYTE_VALUES * words];
    kept = new long[words];
    int state = 0;
    while (p < pattern.length) {
      if (pattern[p] == '*') {
        kept[state / Long.SIZE] |= 1L << state;
        p++;
      } else {
        BitSet bytes = new BitSet(BYTE_VALUES);
        p = parseElement(pattern, p, bytes);
        state++;
        for (int b = bytes.nextSetBit(0); b >= 0; b = bytes.nextSetBit(b + 1)) {
          entered[b * words + state / Long.SIZE] |= 1L << state;
        }
      }
    }
    lastState = state;
  }

  /** Adds the bytes that the element at {@code p} matches, and returns the position after it. */
  private static int parseElement(byte[] pattern, int p, BitSet bytes) {
    if (pattern[p] == '[') {
      return parseClass(pattern, p + 1, bytes);
    }
    if (pattern[p] == '?') {
      bytes.set(0, BYTE_VALUES);
      return p + 1;
    }
    int literal = pattern[p] == '\\' && p + 1 < pattern.length ? p + 1 : p;
    bytes.set(pattern[literal] & 255);
    return literal + 1;
  }

  /** Parses a character class like {@link #parseElement}. An unclosed one ends with the pattern. */
  private static int parseClass(byte[] pattern, int first, BitSet bytes) {
    boolean isNegated = first < pattern.length && pattern[first] == '^';
    int i = isNegated ? first + 1 : first;
    while (i < pattern.length && pattern[i] != ']') {
      int from = i;
      if (pattern[i] == '\\' && i + 1 < pattern.length) {
        i++;
        from = i;
      } else if (i + 2 < pattern.length && pattern[i + 1] == '-' && pattern[i + 2] != ']') {
        i += 2;
      }
      int one = pattern[from] & 255;
      int other = pattern[i] & 255;
      bytes.set(Math.min(one, other), Math.max(one, other) + 1);
      i++;
    }
    if (isNegated) {
      bytes.flip(0, BYTE_VALUES);
    }
    return i + 1;
  }

  /** Returns the range of the pattern's literal prefix, which contains all matching keys. */
  KeyRange range() {
    return prefix.length == 0 ? KeyRange.all() : KeyRange.prefix(prefix);
  }

  /** Returns the most steps, of about a nanosecond each, that {@link #matches} takes for a key. */
  long steps(byte[] key) {
    return (long) key.length * words;
  }

  boolean matches(byte[] key) {
    int start = prefix.length;
    if (key.length < start || !Arrays.equals(prefix, 0, start, key, 0, start)) {
      return false;
    }
    boolean endsWithStar = hasLastState(kept);
    long[] states = new long[words];
    states[0] = 1;
    for (int k = start; k < key.length && !(endsWithStar && hasLastState(states)); k++) {
      int row = (key[k] & 255) * words;
      long carry = 0;
      for (int w = 0; w < words; w++) {
        long before = states[w];
        states[w] = (((before << 1) | carry) & entered[row + w]) | (before & kept[w]);
        carry = before >>> (Long.SIZE - 1);
      }
    }
    return hasLastState(states);
  }

  private boolean hasLastState(long[] states) {
    return (states[lastState / Long.SIZE] & (1L << lastState)) != 0;
  }
}
