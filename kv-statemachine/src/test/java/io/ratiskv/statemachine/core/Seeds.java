package io.ratiskv.statemachine.core;

import io.ratiskv.testing.TestSeed;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Runs reproducible random trials. A failure reports the trial's seed; {@code -Dseed=…} runs only
 * this trial.
 */
public final class Seeds {
  private Seeds() {}

  /** One trial, whose randomness comes only from {@code random}. */
  public interface Trial {
    void run(RandomGenerator random) throws Exception;
  }

  /**
   * Runs up to {@code count} trials with consecutive seeds, or the one trial that {@code -Dseed}
   * names.
   */
  public static void each(int count, Trial trial) {
    Long wanted = Long.getLong("seed");
    long first = TestSeed.next();
    int trials = wanted == null ? TestSeed.trials(count) : 1;
    for (long seed = first; seed < first + trials; seed++) {
      try {
        trial.run(new SplittableRandom(seed));
      } catch (Exception | AssertionError | StackOverflowError | OutOfMemoryError e) {
        throw new AssertionError("to see it again: -Dseed=" + seed + "\n" + e, e);
      }
    }
  }

  public static byte[] bytes(RandomGenerator random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
