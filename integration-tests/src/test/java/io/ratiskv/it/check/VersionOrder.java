package io.ratiskv.it.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Checks the version guarantees across all keys: each write has a unique version, higher than any
 * version returned before the write was called. This makes a version a fencing token.
 */
public final class VersionOrder {

  private VersionOrder() {}

  /** Checks a history, and returns the violations. */
  public static List<Violation> check(List<Operation> history) {
    List<Violation> found = new ArrayList<>();
    Map<Long, Operation> writes = new HashMap<>();
    PriorityQueue<Operation> inFlight =
        new PriorityQueue<>(Comparator.comparingLong(Operation::returnNanos));
    @Nullable Operation highest = null;
    List<Operation> byCall =
        history.stream()
            .filter(operation -> operation.isOk() && operation.output().version() != Output.UNSAID)
            .sorted(Comparator.comparingLong(Operation::callNanos))
            .toList();
    for (Operation called : byCall) {
      while (!inFlight.isEmpty() && inFlight.peek().returnNanos() < called.callNanos()) {
        Operation returned = inFlight.remove();
        highest = highest == null || version(returned) > version(highest) ? returned : highest;
      }
      inFlight.add(called);
      if (!called.hasOwnVersion()) {
        continue;
      }
      Operation same = writes.put(version(called), called);
      if (same != null) {
        found.add(violation("two writes have one version", same, called));
      } else if (highest != null && version(called) < version(highest)) {
        found.add(violation("a later write has a lower version", highest, called));
      }
    }
    return found;
  }

  private static long version(Operation operation) {
    return operation.output().version();
  }

  private static Violation violation(String what, Operation first, Operation second) {
    return new Violation(Violation.Kind.WRONG_VERSION, second.key(), what, List.of(first, second));
  }
}
