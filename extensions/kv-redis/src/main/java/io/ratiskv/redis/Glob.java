package io.ratiskv.redis;

import io.ratiskv.client.KeyRange;
import java.util.Arrays;

/**
 * A Redis key pattern with {@code *}, {@code ?}, {@code [a-c]}, {@code [^x]} and backslash escapes.
 */
final class Glob {
  static final Glob ALL = new Glob(new byte[] {'*'});

  private final byte[] pattern;

  /** Creates a glob. The caller must not modify the array afterwards. */
  Glob(byte[] pattern) {
    this.pattern = pattern;
  }

  /** Returns the range of the pattern's literal prefix, which contains all matching keys. */
  KeyRange range() {
    int length = 0;
    while (length < pattern.length && "*?[\\".indexOf(pattern[length]) < 0) {
      length++;
    }
    return length == 0 ? KeyRange.all() : KeyRange.prefix(Arrays.copyOf(pattern, length));
  }

  /** Returns whether the key matches, in O(pattern length * key length) time. */
  boolean matches(byte[] key) {
    int p = 0;
    int k = 0;
    int star = -1;
    int afterStar = 0;
    while (k < key.length) {
      int next = match(p, key[k] & 255);
      if (p < pattern.length && pattern[p] == '*') {
        star = p;
        p++;
        afterStar = k;
      } else if (next > 0) {
        p = next;
        k++;
      } else if (star >= 0) {
        // Backtrack: let the last star consume one more byte.
        afterStar++;
        k = afterStar;
        p = star + 1;
      } else {
        return false;
      }
    }
    while (p < pattern.length && pattern[p] == '*') {
      p++;
    }
    return p == pattern.length;
  }

  /** Matches byte {@code b} at pattern position {@code p}; returns the next position, or 0. */
  private int match(int p, int b) {
    if (p == pattern.length) {
      return 0;
    }
    if (pattern[p] == '[') {
      return matchSet(p + 1, b);
    }
    int literal = pattern[p] == '\\' && p + 1 < pattern.length ? p + 1 : p;
    return pattern[p] == '?' || (pattern[literal] & 255) == b ? literal + 1 : 0;
  }

  /** Matches a character class like {@link #match}. An unclosed class ends with the pattern. */
  private int matchSet(int first, int b) {
    boolean isNegated = first < pattern.length && pattern[first] == '^';
    boolean found = false;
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
      found |= Math.min(one, other) <= b && b <= Math.max(one, other);
      i++;
    }
    return found == isNegated ? 0 : Math.min(i + 1, pattern.length);
  }
}
