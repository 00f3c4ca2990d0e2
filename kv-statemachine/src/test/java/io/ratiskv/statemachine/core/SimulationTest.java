package io.ratiskv.statemachine.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.testing.TestSeed;
import org.junit.jupiter.api.Test;

/**
 * Simulates a cluster on one thread: clients, an unreliable network, changing leaders, crashing
 * servers and three replicas of the real state. A seed determines everything; see {@link SimWorld}.
 *
 * <p>{@code -Dsim.seeds=N} runs N simulations; {@code -Dseed=S} runs one and prints its trace.
 */
class SimulationTest {
  private static final int SEEDS = 3_000;
  private static final int LAST_EVENTS = 80;

  /** With fewer runs, some situations may not occur. */
  private static final int SEEDS_FOR_COVERAGE = 2_000;

  @Test
  void acknowledgedWritesTakeEffectExactlyOnceDespiteFaults() {
    Long wanted = Long.getLong("seed");
    if (wanted != null) {
      runWithTrace(wanted);
      return;
    }
    int seeds = Integer.getInteger("sim.seeds", TestSeed.trials(SEEDS));
    SimCoverage coverage = new SimCoverage();
    long begin = System.nanoTime();
    long first = TestSeed.next();
    for (long seed = first; seed < first + seeds; seed++) {
      run(seed, coverage, seed - first);
    }
    double seconds = (System.nanoTime() - begin) / 1e9;
    System.out.printf(
        "%d seeds in %.1f s, %.0f steps/s%n%s%n",
        seeds, seconds, (double) seeds * SimWorld.STEPS / seconds, coverage);
    if (seeds >= SEEDS_FOR_COVERAGE) {
      assertThat(coverage.missing()).as("situations that never occurred").isEmpty();
    }
  }

  @Test
  void aServerThatCrashesDuringASnapshotInTheLastStepsRestartsBeforeTheVerdict() {
    run(583_386_214, new SimCoverage(), 0);
  }

  private static void run(long seed, SimCoverage coverage, long before) {
    try {
      new SimWorld(seed, coverage, SimTrace.OFF).run();
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      SimTrace trace = SimTrace.ofLast(LAST_EVENTS);
      repeat(seed, trace);
      throw new AssertionError(
          String.format(
              "after %d good runs; to see all of this one: -Dseed=%d%n%s%nthe last events:%n%s",
              before, seed, e, trace),
          e);
    }
  }

  /** Repeats a failed run to print its trace. */
  private static void repeat(long seed, SimTrace trace) {
    try {
      new SimWorld(seed, new SimCoverage(), trace).run();
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      trace.say(0, e::toString);
    }
  }

  private static void runWithTrace(long seed) {
    SimTrace trace = SimTrace.ofAll();
    try {
      new SimWorld(seed, new SimCoverage(), trace).run();
    } finally {
      System.out.println(trace);
    }
  }
}
