package io.ratiskv.testing;

import java.util.concurrent.ThreadLocalRandom;

/** The seed and length of a randomized test. The test must name its seed when it fails. */
public final class TestSeed {
  private static final boolean FULL = Boolean.getBoolean("test.full");
  private static final long FIXED = 1;

  private TestSeed() {}

  /**
   * Returns the value of {@code -Dseed} if it is set. Otherwise returns a fixed seed, or with
   * {@code -Pfull} a new random one for each call.
   */
  public static long next() {
    return Long.getLong("seed", FULL ? ThreadLocalRandom.current().nextInt(1_000_000_000) : FIXED);
  }

  /** Returns how many trials to run: all with {@code -Pfull}, otherwise a tenth, rounded up. */
  public static int trials(int all) {
    return FULL ? all : (all + 9) / 10;
  }
}
