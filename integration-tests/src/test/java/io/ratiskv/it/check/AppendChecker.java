package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Checks a history of gets and of appends of unique {@link Token}s. It has no false positives or
 * negatives, and takes O(n log n) time: a value shows the order in which the appends took effect,
 * so it only remains to compare that order with real time.
 *
 * <p>Each key needs a final read: a get that was called after all acknowledged operations on the
 * key had returned.
 *
 * <p>A key's writes are ordered by the value's length after each one, which an append returns. The
 * returned versions must agree with that order.
 */
public final class AppendChecker {

  private AppendChecker() {}

  /**
   * Checks linearizability, lengths and versions.
   *
   * @return the violations, sorted by key, and at most twenty per key
   * @throws IllegalArgumentException if a write is not an append of a new token
   */
  public static List<Violation> check(List<Operation> history) {
    return check(history, false);
  }

  /**
   * Also checks that each client's appends to a key appear in call order, even if they were in
   * flight together. Use it for clients that only one thread calls.
   */
  public static List<Violation> checkWithClientOrder(List<Operation> history) {
    return check(history, true);
  }

  private static List<Violation> check(List<Operation> history, boolean clientOrder) {
    Objects.requireNonNull(history, "history");
    Map<String, Operation> appends = new HashMap<>();
    Map<String, List<Operation>> byKey = new TreeMap<>();
    for (Operation operation : history) {
      if (operation.kind() != Kind.GET) {
        requireNewToken(operation, appends);
      }
      byKey.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
    }
    List<Violation> all = new ArrayList<>();
    byKey.forEach((key, operations) -> {
      Violations found = new Violations(key);
      new AppendedKey(key, operations, appends, found).check(clientOrder);
      all.addAll(found.list());
    });
    return all;
  }

  private static void requireNewToken(Operation operation, Map<String, Operation> appends) {
    if (operation.kind() != Kind.APPEND || !Token.isToken(operation.input())) {
      throw new IllegalArgumentException("not the append of a token: " + operation);
    }
    Operation other = appends.put(operation.input(), operation);
    if (other != null) {
      throw new IllegalArgumentException("the same token: " + operation + " and " + other);
    }
  }
}
