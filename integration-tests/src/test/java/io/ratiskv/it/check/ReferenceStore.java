package io.ratiskv.it.check;

import io.ratiskv.it.check.TransactionHistory.Answer;
import io.ratiskv.it.check.TransactionHistory.Cell;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.protocol.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A minimal sequential store that executes transactions and keeps every version of every key. Keys
 * and values are ASCII.
 */
final class ReferenceStore {
  /** The cells by key and version. A deletion is stored as {@link Cell#MISSING}. */
  private final NavigableMap<String, NavigableMap<Long, Cell>> keys = new TreeMap<>();

  /** Executes a transaction, whose version must be higher than that of the previous one. */
  Answer execute(Transaction transaction, long version) {
    boolean holds = transaction.getWhenList().stream().allMatch(this::holds);
    List<Long> numbers = new ArrayList<>();
    List<Cell> values = new ArrayList<>();
    for (Operation each : holds ? transaction.getThenList() : transaction.getOtherwiseList()) {
      numbers.add(execute(each, version));
      if (each.getKind() == Kind.GET) {
        values.add(get(each.getKey().toStringUtf8()));
      }
    }
    return new Answer(version, holds, numbers, values);
  }

  private boolean holds(Condition condition) {
    Cell cell = get(condition.getKey().toStringUtf8());
    return switch (condition.getKind()) {
      case VERSION_IS -> cell.version() == condition.getNumber();
      case VERSION_IS_NOT -> cell.version() != condition.getNumber();
      case LENGTH_IS -> cell.value().length() == condition.getNumber();
      case VALUE_IS ->
          cell.version() > 0 && cell.value().equals(condition.getValue().toStringUtf8());
      case AT_LEAST -> number(cell) >= condition.getNumber();
      case AT_MOST -> number(cell) <= condition.getNumber();
      case SELECTS_NONE, NOT_LEASED, RANGE_UNCHANGED, KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("" + condition);
    };
  }

  private long execute(Operation operation, long version) {
    String key = operation.getKey().toStringUtf8();
    String value = operation.getValue().toStringUtf8();
    Cell old = get(key);
    return switch (operation.getKind()) {
      case GET -> old.version();
      case PUT, PUT_KEEPING_EXPIRY -> put(key, value, version);
      case APPEND -> put(key, old.value() + value, version);
      case INCREMENT -> {
        long sum = number(old) + operation.getDelta();
        put(key, Long.toString(sum), version);
        yield sum;
      }
      case DELETE -> delete(List.of(key), version);
      case DELETE_RANGE ->
          delete(
              List.copyOf(keys.subMap(key, operation.getEnd().toStringUtf8()).keySet()), version);
      case EXPIRE, OPEN_LEASE, RENEW_LEASE, CLOSE_LEASE -> 0;
      case PUT_NEXT, SELECT, TRANSACTION, KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("" + operation);
    };
  }

  private static long number(Cell cell) {
    return cell.version() == 0 ? 0 : Long.parseLong(cell.value());
  }

  private long put(String key, String value, long version) {
    keys.computeIfAbsent(key, name -> new TreeMap<>()).put(version, new Cell(value, version));
    return value.length();
  }

  private long delete(List<String> all, long version) {
    List<String> present = all.stream().filter(key -> get(key).version() > 0).toList();
    present.forEach(key -> keys.get(key).put(version, Cell.MISSING));
    return present.size();
  }

  private Cell get(String key) {
    NavigableMap<Long, Cell> cells = keys.get(key);
    return cells == null ? Cell.MISSING : cells.lastEntry().getValue();
  }

  /** Returns the keys with the prefix that existed at the given version. */
  Map<String, Cell> at(long version, String prefix) {
    Map<String, Cell> found = new TreeMap<>();
    keys.subMap(prefix, prefix + Character.MAX_VALUE)
        .forEach((key, cells) -> {
          Map.Entry<Long, Cell> last = cells.floorEntry(version);
          if (last != null && last.getValue().version() > 0) {
            found.put(key, last.getValue());
          }
        });
    return found;
  }
}
