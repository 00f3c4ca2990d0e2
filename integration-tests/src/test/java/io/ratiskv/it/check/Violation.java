package io.ratiskv.it.check;

import java.util.List;
import java.util.Objects;

/**
 * A violation found by the {@link AppendChecker}.
 *
 * @param what a human-readable description
 * @param operations the operations that contradict each other
 */
public record Violation(Kind kind, String key, String what, List<Operation> operations) {

  /** The types of violation. */
  public enum Kind {
    /**
     * The key can't be checked: no get was called after all acknowledged operations had returned.
     */
    NO_FINAL_READ,
    /** The final value lacks an acknowledged append, or a token that was read earlier. */
    LOST,
    /** A token appears twice in a value. */
    DOUBLED,
    /** A value is empty, or has bytes that are not a token, or a token that was never appended. */
    FROM_NOWHERE,
    /** A value has a token that was appended to another key. */
    OTHER_KEY,
    /** A value has the token of an append that failed. */
    FAILED_APPLIED,
    /** A get has its tokens in a different order than the final value. */
    READ_REORDERED,
    /** A get has its tokens in the right order, but is not a prefix of the final value. */
    NON_PREFIX_READ,
    /** A get lacks an append that had returned before it, or a token that an earlier get had. */
    STALE_READ,
    /** A get has a token whose append was called after the get had returned. */
    FUTURE_READ,
    /** An append appears before one that had already returned when it was called. */
    REORDERED,
    /** An append returned a length that differs from the value's length after it. */
    WRONG_LENGTH,
    /** A write's version is not higher than an earlier one's, or a value has two versions. */
    WRONG_VERSION,
    /** A client's appends do not appear in call order. */
    CLIENT_ORDER
  }

  public Violation {
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(what, "what");
    operations = List.copyOf(operations);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(kind).append(" in ").append(key).append(": ").append(what);
    operations.forEach(operation -> text.append("\n    ").append(operation));
    return text.toString();
  }
}
