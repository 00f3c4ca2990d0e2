package io.ratiskv.it.check;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the get that determines the outcome of all appends to a key. */
final class FinalRead {

  private FinalRead() {}

  /**
   * Returns the longest of the gets called after all acknowledged appends had returned, so no get
   * saw a token that it lacks. Returns null if there is none, or if an earlier get was still in
   * flight: that get could have seen an unknown append that took effect even later.
   */
  static @Nullable Operation of(List<Operation> operations) {
    long appended = Long.MIN_VALUE;
    for (Operation operation : operations) {
      if (operation.isOk() && !operation.isOkGet()) {
        appended = Math.max(appended, operation.endNanos());
      }
    }
    Operation longest = null;
    long otherGets = Long.MIN_VALUE;
    for (Operation operation : operations) {
      if (operation.isOkGet() && operation.callNanos() <= appended) {
        otherGets = Math.max(otherGets, operation.endNanos());
      } else if (operation.isOkGet() && isLonger(operation, longest)) {
        longest = operation;
      }
    }
    return longest == null || longest.callNanos() <= otherGets ? null : longest;
  }

  /** Returns whether {@code get} read the longer value. On a tie, the later get wins. */
  private static boolean isLonger(Operation get, @Nullable Operation other) {
    if (other == null) {
      return true;
    }
    int difference = get.output().value().length() - other.output().value().length();
    return difference > 0 || (difference == 0 && get.callNanos() > other.callNanos());
  }
}
