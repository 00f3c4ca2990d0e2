package io.ratiskv.client;

import io.ratiskv.client.RefusedException.Code;
import io.ratiskv.protocol.v1.Condition;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The bounds of one attempt's increments, as conditions on the numbers that are stored before its
 * commit. Not thread-safe.
 */
final class CounterBounds {
  /** The conditions of each key: that it is a number, and both bounds. */
  private static final int CONDITIONS = 3;

  /** The stored numbers that keep all increments of a key within their bounds. */
  private record Range(BigInteger least, BigInteger most) {
    static final Range ALL = of(Long.MIN_VALUE, Long.MAX_VALUE, BigInteger.ZERO);

    static Range of(long min, long max, BigInteger added) {
      return new Range(
          BigInteger.valueOf(min).subtract(added), BigInteger.valueOf(max).subtract(added));
    }

    Range intersect(Range other) {
      return new Range(least.max(other.least), most.min(other.most));
    }
  }

  private final Map<ByteString, Range> ranges = new LinkedHashMap<>();

  /**
   * Requires that a key's stored number plus {@code added} is within bounds.
   *
   * @throws RefusedException if no stored number can meet all requirements on the key
   */
  void require(ByteString key, BigInteger added, long min, long max) {
    Range range = ranges.getOrDefault(key, Range.ALL).intersect(Range.of(min, max, added));
    if (range.least.compareTo(range.most) > 0) {
      throw outOfBounds(key, "leave its bounds");
    }
    ranges.put(key, range);
  }

  /** Throws a {@link RefusedException} unless a key's number is within bounds. */
  static void check(ByteString key, long number, long min, long max) {
    if (number < min || number > max) {
      throw outOfBounds(key, number < min ? "fall below its minimum" : "exceed its maximum");
    }
  }

  /** Returns the number of {@link #conditions}. */
  int size() {
    return CONDITIONS * ranges.size();
  }

  List<Condition> conditions() {
    List<Condition> all = new ArrayList<>(size());
    ranges.forEach((key, range) -> {
      // Text fails every numeric condition. It is the only value that fails this one.
      all.add(If.atLeast(Long.MIN_VALUE).of(key));
      all.add(If.atLeast(range.least.longValueExact()).of(key));
      all.add(If.atMost(range.most.longValueExact()).of(key));
    });
    return all;
  }

  /** Returns whether a condition of a commit is a bound, and not the check of a read. */
  static boolean isBound(Condition condition) {
    return condition.getKind() == Condition.Kind.AT_LEAST
        || condition.getKind() == Condition.Kind.AT_MOST;
  }

  /** Returns the exception for the first failed condition of a commit; null for a conflict. */
  static @Nullable RefusedException refusalOf(Condition failed) {
    if (!isBound(failed)) {
      return null;
    }
    ByteString key = failed.getKey();
    if (failed.getKind() == Condition.Kind.AT_MOST) {
      return outOfBounds(key, "exceed its maximum");
    }
    return failed.getNumber() == Long.MIN_VALUE
        ? refusal(Code.NOT_A_NUMBER, key, "is not a 64-bit decimal integer")
        : outOfBounds(key, "fall below its minimum");
  }

  private static RefusedException outOfBounds(ByteString key, String change) {
    return refusal(Code.OUT_OF_BOUNDS, key, "would " + change);
  }

  private static RefusedException refusal(Code code, ByteString key, String problem) {
    String text = "increment: the value of " + TxConflict.describe(key) + " " + problem;
    return new RefusedException(new KvException.Reason(text, Outcome.NOT_APPLIED, null), code);
  }
}
