package io.ratiskv.testing;

import java.util.concurrent.ThreadLocalRandom;

/** The seed of a randomized test, which must name it when it fails. */
public final class TestSeed {
  private static final long FIXED = 1;

  private TestSeed() {}

  /**
   * Returns the value of {@code -Dseed} if it is set. Otherwise returns a fixed seed, or with
   * {@code -Pfull} a new random one for each call.
   */
  public static long next() {
    boolean isRandom = Boolean.getBoolean("test.seeds.random");
    return Long.getLong(
        "seed", isRandom ? ThreadLocalRandom.current().nextInt(1_000_000_000) : FIXED);
  }
}
