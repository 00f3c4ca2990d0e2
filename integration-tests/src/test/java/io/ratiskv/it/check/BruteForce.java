package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import io.ratiskv.it.check.Operation.Status;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A deliberately simple oracle for the checkers. It tries every order of a small history, across
 * all keys and with every subset of the unknown operations, against real time and the results. It
 * shares only the record types with the checkers.
 */
final class BruteForce {
  private final List<Operation> operations;
  private final long answered;
  private final List<Operation> order = new ArrayList<>();

  private BruteForce(List<Operation> operations) {
    this.operations = operations;
    this.answered = operations.stream().filter(o -> o.status() == Status.OK).count();
  }

  static boolean isLinearizable(List<Operation> history) {
    List<Operation> operations = history.stream().filter(o -> o.status() != Status.FAIL).toList();
    if (operations.size() > 8) {
      throw new IllegalArgumentException(operations.size() + " operations are too many");
    }
    return new BruteForce(operations).someOrderAgrees();
  }

  private boolean someOrderAgrees() {
    if (!agreesWithTime() || !agreesWithAnswers()) {
      // No extension of this order can be valid.
      return false;
    }
    if (order.stream().filter(o -> o.status() == Status.OK).count() == answered) {
      return true;
    }
    for (Operation operation : operations) {
      if (!order.contains(operation)) {
        order.add(operation);
        if (someOrderAgrees()) {
          return true;
        }
        order.remove(order.size() - 1);
      }
    }
    return false;
  }

  private boolean agreesWithTime() {
    for (int i = 0; i < order.size(); i++) {
      for (int j = i + 1; j < order.size(); j++) {
        Operation later = order.get(j);
        if (later.status() == Status.OK && later.returnNanos() < order.get(i).callNanos()) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean agreesWithAnswers() {
    Map<String, String> store = new HashMap<>();
    for (Operation operation : order) {
      String key = operation.key();
      boolean there = store.containsKey(key);
      switch (operation.kind()) {
        case PUT -> store.put(key, operation.input());
        case PUT_IF_ABSENT -> store.putIfAbsent(key, operation.input());
        case DELETE -> store.remove(key);
        case APPEND -> store.merge(key, operation.input(), String::concat);
        case GET -> {}
      }
      if (operation.status() == Status.OK && !agrees(operation, there, store)) {
        return false;
      }
    }
    return true;
  }

  private static boolean agrees(Operation operation, boolean there, Map<String, String> store) {
    String value = store.get(operation.key());
    Output output = operation.output();
    if (operation.kind() == Kind.GET) {
      return output.found() ? output.value().equals(value) : value == null;
    }
    if (operation.kind() == Kind.DELETE || operation.kind() == Kind.PUT_IF_ABSENT) {
      return output.found() == there;
    }
    return output.length() == -1
        || output.length() == value.getBytes(StandardCharsets.UTF_8).length;
  }
}
