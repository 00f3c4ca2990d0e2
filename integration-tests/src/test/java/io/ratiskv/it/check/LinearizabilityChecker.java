package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import io.ratiskv.it.check.Operation.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Checks whether a history of gets, puts, appends and deletes is linearizable: whether each
 * operation could have taken effect atomically between its call and its return, with the recorded
 * results. Operations are independent, so a client may have several in flight.
 *
 * <p>It uses the values that gets read, the lengths that appends returned, whether deletes and
 * puts-if-absent found a value, and the order of the versions. It is exact, and exponential in the
 * number of a key's concurrent operations that returned no version.
 */
public final class LinearizabilityChecker {
  private static final long MAX_STATES_PER_KEY = 5_000_000;
  private static final Duration MAX_TIME_PER_KEY = Duration.ofSeconds(10);

  private LinearizabilityChecker() {}

  /**
   * Checks each key separately. Returns the verdict of the first key that is not linearizable, or
   * else of the first that is undecided.
   */
  public static Verdict check(List<Operation> history) {
    return check(history, MAX_STATES_PER_KEY, MAX_TIME_PER_KEY);
  }

  static Verdict check(List<Operation> history, long maxStatesPerKey, Duration maxTimePerKey) {
    Objects.requireNonNull(history, "history");
    Map<String, List<Operation>> byKey = new TreeMap<>();
    for (Operation operation : history) {
      if (saysSomething(operation)) {
        byKey.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
      }
    }
    Verdict worst = Verdict.LINEARIZABLE;
    for (List<Operation> operations : byKey.values()) {
      Verdict verdict = new KeySearch(operations).run(maxStatesPerKey, maxTimePerKey);
      if (verdict.kind() == Verdict.Kind.NOT_LINEARIZABLE) {
        return verdict;
      }
      worst = worst.kind() == Verdict.Kind.LINEARIZABLE ? verdict : worst;
    }
    return worst;
  }

  /** Returns whether the operation matters: failed operations and gets without a result don't. */
  private static boolean saysSomething(Operation operation) {
    return operation.isOk() || (operation.status() == Status.INFO && operation.kind() != Kind.GET);
  }
}
