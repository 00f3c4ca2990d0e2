package io.ratiskv.it.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * The calls and returns of operations in time order, as a doubly linked list. Operations can be
 * removed and then restored in reverse order. Operations with an unknown outcome have no return,
 * and their calls are in a separate list.
 *
 * <p>At equal times, calls come before returns. That imposes fewer constraints, so it can't cause a
 * false positive.
 */
final class Timeline {
  /** Returned when there is no further candidate. */
  static final int NONE = -1;

  private final List<Operation> operations;
  private final int[] next;
  private final int[] previous;

  /** The sentinel node before the first event and after the last. */
  private final int ends;

  /** The sentinel node of the list of calls with an unknown outcome. */
  private final int unknownEnds;

  Timeline(List<Operation> operations) {
    this.operations = operations;
    this.ends = 2 * operations.size();
    this.unknownEnds = ends + 1;
    this.next = new int[ends + 2];
    this.previous = new int[ends + 2];
    linkAll(ends, this::isKnown);
    linkAll(unknownEnds, operation -> !isKnown(operation));
  }

  private void linkAll(int end, IntPredicate chosen) {
    List<Integer> events = new ArrayList<>();
    for (int operation = 0; operation < operations.size(); operation++) {
      if (chosen.test(operation)) {
        events.add(callOf(operation));
        if (isKnown(operation)) {
          events.add(returnOf(operation));
        }
      }
    }
    events.sort(
        Comparator.comparingLong(this::nanos)
            .thenComparing(event -> !isCall(event))
            .thenComparing(event -> event));
    int last = end;
    for (int event : events) {
      link(last, event);
      last = event;
    }
    link(last, end);
  }

  private void link(int before, int after) {
    next[before] = after;
    previous[after] = before;
  }

  private boolean isKnown(int operation) {
    return operations.get(operation).isOk();
  }

  private long nanos(int event) {
    Operation operation = operations.get(operation(event));
    return isCall(event) ? operation.callNanos() : operation.endNanos();
  }

  private static int callOf(int operation) {
    return 2 * operation;
  }

  private static int returnOf(int operation) {
    return 2 * operation + 1;
  }

  private static boolean isCall(int event) {
    return event % 2 == 0;
  }

  private static int operation(int event) {
    return event / 2;
  }

  /**
   * Returns the first candidate: an operation called before any in the list returned. Returns
   * {@link #NONE} if all successful operations have been removed.
   */
  int first() {
    return candidate(next[ends]);
  }

  /** Returns the next candidate, or {@link #NONE}. Those with an unknown outcome come last. */
  int next(int operation) {
    int event = next[callOf(operation)];
    return isKnown(operation) ? candidate(event) : unknownCandidate(event);
  }

  private int candidate(int event) {
    if (event == ends) {
      return NONE;
    }
    return isCall(event) ? operation(event) : unknownCandidate(next[unknownEnds]);
  }

  private int unknownCandidate(int event) {
    boolean inTime = event != unknownEnds && nanos(event) <= nanos(firstReturn());
    return inTime ? operation(event) : NONE;
  }

  private int firstReturn() {
    int event = next[ends];
    while (isCall(event)) {
      event = next[event];
    }
    return event;
  }

  /** Returns the operation in the list that returned first. */
  int firstReturned() {
    return operation(firstReturn());
  }

  void lift(int operation) {
    remove(callOf(operation));
    if (isKnown(operation)) {
      remove(returnOf(operation));
    }
  }

  /** Restores the most recently removed operation, which must be the given one. */
  void unlift(int operation) {
    if (isKnown(operation)) {
      putBack(returnOf(operation));
    }
    putBack(callOf(operation));
  }

  private void remove(int event) {
    link(previous[event], next[event]);
  }

  /** Relinks a removed event, which still points to its former neighbours. */
  private void putBack(int event) {
    next[previous[event]] = event;
    previous[next[event]] = event;
  }
}
