package io.ratiskv.statemachine.core;

import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * The random numbers, the time, the trace and the counters of one simulated run. Its seed
 * determines everything that happens.
 */
final class SimRun {
  private static final int MILLIS_PER_STEP = 50;

  private final SplittableRandom random;
  private final SimCoverage coverage;
  private final SimTrace trace;
  private int step;
  private boolean healed;

  SimRun(long seed, SimCoverage coverage, SimTrace trace) {
    this.random = new SplittableRandom(seed);
    this.coverage = coverage;
    this.trace = trace;
  }

  /** Returns a random integer from 0 to {@code bound} - 1. */
  int below(int bound) {
    return random.nextInt(bound);
  }

  boolean oneIn(int bound) {
    return random.nextInt(bound) == 0;
  }

  boolean percent(int chance) {
    return random.nextInt(100) < chance;
  }

  /** Returns the simulated time in steps. */
  int step() {
    return step;
  }

  /** Returns the simulated time in milliseconds. */
  long millis() {
    return (long) step * MILLIS_PER_STEP;
  }

  void nextStep() {
    step++;
  }

  /** Ends all faults: from now on no message is lost or late, and no server is down. */
  void heal() {
    healed = true;
    say(() -> "everything heals");
  }

  boolean isHealed() {
    return healed;
  }

  void count(SimCoverage.Event event) {
    coverage.count(event);
  }

  void say(Supplier<String> what) {
    trace.say(step, what);
  }

  /** Fails the run if a condition doesn't hold. */
  void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new AssertionError("step " + step + ": " + otherwise.get());
    }
  }
}
