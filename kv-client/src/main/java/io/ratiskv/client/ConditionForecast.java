package io.ratiskv.client;

import io.ratiskv.protocol.v1.Condition;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Whether the conditions of a plain write hold in the state that an attempt has read. */
enum ConditionForecast {
  HOLD,
  FAIL,
  /** The conditions depend on something that the attempt has not read. */
  UNKNOWN;

  static ConditionForecast of(List<Condition> conditions, ReadSet seen) {
    List<ConditionForecast> each = conditions.stream().map(one -> of(one, seen)).toList();
    if (each.contains(FAIL)) {
      return FAIL;
    }
    return each.contains(UNKNOWN) ? UNKNOWN : HOLD;
  }

  private static ConditionForecast of(Condition condition, ReadSet seen) {
    ByteString key = condition.getKey();
    boolean hasValue = seen.keys().contains(key);
    if (!hasValue && seen.scanOf(key) == null) {
      return UNKNOWN;
    }
    long version = seen.versionOf(key);
    return switch (condition.getKind()) {
      // A later version may be the current one.
      case VERSION_IS ->
          condition.getNumber() > version ? UNKNOWN : of(condition.getNumber() == version);
      case VERSION_IS_NOT -> of(condition.getNumber() != version);
      default -> hasValue ? ofValue(condition, seen) : UNKNOWN;
    };
  }

  private static ConditionForecast of(boolean holds) {
    return holds ? HOLD : FAIL;
  }

  private static ConditionForecast ofValue(Condition condition, ReadSet seen) {
    Entry entry = seen.get(condition.getKey());
    ByteString value = entry == null ? ByteString.EMPTY : entry.valueBytes();
    return switch (condition.getKind()) {
      case VALUE_IS -> of(entry != null && value.equals(condition.getValue()));
      case LENGTH_IS -> of(value.size() == condition.getNumber());
      case AT_LEAST, AT_MOST -> ofNumber(condition, entry == null ? "0" : value.toStringUtf8());
      default -> UNKNOWN;
    };
  }

  private static ConditionForecast ofNumber(Condition condition, String value) {
    try {
      int order = Long.compare(Long.parseLong(value), condition.getNumber());
      return of(condition.getKind() == Condition.Kind.AT_LEAST ? order >= 0 : order <= 0);
    } catch (NumberFormatException e) {
      return FAIL;
    }
  }
}
