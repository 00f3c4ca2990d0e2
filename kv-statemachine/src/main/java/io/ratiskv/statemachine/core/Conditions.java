package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Condition;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Evaluates the conditions of transactions. Null stands for a missing key. */
final class Conditions {
  private Conditions() {}

  /** Whether a condition holds for the value of its key; null if there is no such key. */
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
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalStateException("bug: an invalid command passed validation");
    };
  }

  /** The version of a missing key is 0. */
  static long version(@Nullable Value value) {
    return value == null ? 0 : value.version();
  }

  /** The number that the value of a key shows; a missing key shows 0. */
  static OptionalLong number(@Nullable Value value) {
    return value == null ? OptionalLong.of(0) : value.number();
  }
}
