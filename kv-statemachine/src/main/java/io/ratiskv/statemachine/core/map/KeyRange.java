package io.ratiskv.statemachine.core.map;

import java.util.Arrays;

/**
 * A half-open range of keys.
 *
 * @param from the inclusive start key; empty for no lower bound
 * @param end the exclusive end key; empty for no upper bound
 */
public record KeyRange(Bytes from, Bytes end) {
  public static final KeyRange ALL = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);

  /** Returns whether a key that is not below {@code from} is in the range. */
  public boolean reaches(Bytes key) {
    return end.length() == 0 || key.compareTo(end) < 0;
  }

  public boolean contains(Bytes key) {
    return key.compareTo(from) >= 0 && reaches(key);
  }

  /** Returns a prefix that all keys of the range share. */
  public Bytes prefix() {
    if (end.length() > 0 && end.equals(from.prefixEnd(from.length()))) {
      return from;
    }
    int shared = Arrays.mismatch(from.array(), end.array());
    return shared < 0 ? from : from.head(shared);
  }
}
