package io.ratiskv.it.check;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Searches for an order of one key's operations that agrees with real time and with the results.
 * This is the algorithm of Wing and Gong (Testing and Verifying Concurrent Objects, 1993), with
 * Lowe's memoization of visited configurations (Testing for Linearizability, 2017).
 *
 * <p>A configuration is the set of operations placed so far, plus the resulting state. A set's hash
 * is the XOR of its members' random numbers, so each step updates it incrementally.
 *
 * <p>Operations that returned a version must be placed in the order of their versions. That keeps
 * the search short after an outage, during which many calls overlap.
 *
 * <p>Operations with an unknown outcome need not be placed, since they could follow all others.
 * They are tried last, so that none is used up unnecessarily.
 */
final class KeySearch {
  private static final int STEPS_PER_LOOK_AT_CLOCK = 1024;

  private final List<Operation> operations;
  private final Timeline timeline;
  private final Register register;
  private final SeenSet seen = new SeenSet();
  private final long[] high;
  private final long[] low;

  /** The {@linkplain Operation#rank ranks} in ascending order, and how many of them are placed. */
  private final long[] ranks;

  private int placedRanks;
  private final EquivalentWrites equivalents;

  /** The operations placed so far, and the state before each of them. */
  private final int[] placed;

  private final int[] met;
  private int depth;
  private int state = Values.ABSENT;
  private long setHigh;
  private long setLow;
  private int toPlace;
  private final DeadEnd deadEnd;

  /**
   * Creates a search.
   *
   * @param operations the operations of one key, without failed ones or gets of unknown outcome
   */
  KeySearch(List<Operation> operations) {
    int count = operations.size();
    this.operations = operations;
    this.timeline = new Timeline(operations);
    this.register = new Register(operations);
    this.toPlace = (int) operations.stream().filter(Operation::isOk).count();
    this.ranks =
        operations.stream()
            .mapToLong(Operation::rank)
            .filter(rank -> rank != Operation.NO_RANK)
            .sorted()
            .toArray();
    this.equivalents = new EquivalentWrites(operations);
    this.placed = new int[count];
    this.met = new int[count];
    this.deadEnd = new DeadEnd(operations, register);
    // Any random numbers work; a fixed seed makes the search repeatable.
    SplittableRandom random = new SplittableRandom(count);
    this.high = random.longs(count).toArray();
    this.low = random.longs(count).toArray();
  }

  Verdict run(long maxStates, Duration maxTime) {
    long start = System.nanoTime();
    int operation = timeline.first();
    for (long steps = 1; toPlace > 0; steps++) {
      if (seen.size() > maxStates) {
        return unknown("after " + seen.size() + " states");
      }
      if (steps % STEPS_PER_LOOK_AT_CLOCK == 0 && System.nanoTime() - start > maxTime.toNanos()) {
        return unknown("after " + maxTime);
      }
      if (operation != Timeline.NONE) {
        operation = place(operation) ? timeline.first() : timeline.next(operation);
      } else {
        // Backtrack: neither the operation that returned first nor a concurrent one can come next.
        deadEnd.note(timeline, placed, depth, state);
        if (depth == 0) {
          return Verdict.notLinearizable(deadEnd.describe());
        }
        operation = timeline.next(takeBack());
      }
    }
    return Verdict.LINEARIZABLE;
  }

  private Verdict unknown(String limit) {
    long unknown = operations.stream().filter(operation -> !operation.isOk()).count();
    return Verdict.unknown(
        "gave up key %s with %d operations (%d unknown) %s"
            .formatted(key(), operations.size(), unknown, limit));
  }

  private String key() {
    return operations.get(0).key();
  }

  /** Places the operation next, unless that is invalid or leads to a visited configuration. */
  private boolean place(int operation) {
    long rank = operations.get(operation).rank();
    if ((rank != Operation.NO_RANK && rank != ranks[placedRanks])
        || !equivalents.isNext(operation)) {
      return false;
    }
    int after = register.step(state, operation);
    if (after == Register.REFUSED || isHopeless(operation, after)) {
      return false;
    }
    long newHigh = setHigh ^ high[operation];
    long newLow = setLow ^ low[operation];
    if (!seen.add(newHigh ^ mix(after), newLow ^ mix(~after))) {
      return false;
    }
    timeline.lift(operation);
    equivalents.setPlaced(operation, true);
    placed[depth] = operation;
    met[depth] = state;
    depth++;
    setHigh = newHigh;
    setLow = newLow;
    state = after;
    placedRanks += rank == Operation.NO_RANK ? 0 : 1;
    toPlace -= operations.get(operation).isOk() ? 1 : 0;
    return true;
  }

  /**
   * Returns whether placing the operation makes the earliest-returning unplaced operation
   * impossible. Until that one is placed, the value can only grow, except through a put or delete
   * that has already been called. Without this pruning, a get that contradicts a much earlier
   * choice would be tried after every order of the unknown appends.
   */
  private boolean isHopeless(int operation, int after) {
    int goal = timeline.firstReturned();
    if (goal == operation || register.mayLeadTo(after, goal)) {
      return false;
    }
    for (int one = timeline.first(); one != Timeline.NONE; one = timeline.next(one)) {
      if (one != operation && register.replacesAndMayLeadTo(one, goal)) {
        return false;
      }
    }
    return true;
  }

  /** Undoes the last placement, and returns its operation. */
  private int takeBack() {
    depth--;
    int operation = placed[depth];
    state = met[depth];
    setHigh ^= high[operation];
    setLow ^= low[operation];
    timeline.unlift(operation);
    equivalents.setPlaced(operation, false);
    placedRanks -= operations.get(operation).rank() == Operation.NO_RANK ? 0 : 1;
    toPlace += operations.get(operation).isOk() ? 1 : 0;
    return operation;
  }

  /** Spreads a small number over 64 bits; the multipliers are those of SplittableRandom. */
  private static long mix(int number) {
    long z = number * 0x9e3779b97f4a7c15L;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
