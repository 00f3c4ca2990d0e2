package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.statemachine.core.map.Value;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Evaluates the conditions of transactions. Null stands for a missing key. */
final class Conditions {
  private Conditions() {}

  /** Returns whether a condition holds for its key's value, which is null for a missing key. */
  static boolean holds(Condition condition, @Nullable Value value) {
    long wanted = condition.getNumber();
    return switch (condition.getKind()) {
      case VERSION_IS -> version(value) == wanted;
      case VERSION_IS_NOT -> version(value) != wanted;
      case VALUE_IS ->
          value != null
              && value.length() == condition.getValue().size()
              && value.toByteString().equals(condition.getValue());
      case LENGTH_IS -> (value == null ? 0 : value.length()) == wanted;
      case SELECTS_NONE -> value == null;
      case NOT_LEASED -> value == null || !value.isLeased();
      case AT_LEAST -> number(value).stream().anyMatch(number -> number >= wanted);
      case AT_MOST -> number(value).stream().anyMatch(number -> number <= wanted);
      case RANGE_UNCHANGED -> throw new IllegalStateException("bug: a range has no single value");
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalStateException("bug: an invalid command passed validation");
    };
  }

  /** Returns the value's version; 0 for a missing key. */
  static long version(@Nullable Value value) {
    return value == null ? 0 : value.version();
  }

  /**
   * Returns the value as an integer: 0 for a missing key, empty if it is not an integer. A
   * non-integer fails a numeric condition; unlike for an increment, that is not an error.
   */
  static OptionalLong number(@Nullable Value value) {
    return value == null ? OptionalLong.of(0) : value.number();
  }
}
