package io.ratiskv.it;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.awaitility.pollinterval.PollInterval;

/** Waits for conditions; tests don't sleep. */
public final class Eventually {
  /** Far longer than any step takes on a busy machine. */
  public static final Duration TIMEOUT = Duration.ofSeconds(40);

  /**
   * Polls with backoff, because each poll takes CPU time from the servers, which matters most while
   * they start.
   */
  private static final PollInterval POLLS =
      (count, previous) -> Duration.ofMillis(Math.min(5 * count, 50));

  private Eventually() {}

  /** Waits until the assertions hold. */
  public static void eventually(String what, ThrowingRunnable assertions) {
    Awaitility.await(what)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLLS)
        .untilAsserted(assertions);
  }

  /** Waits until the condition is true. */
  public static void until(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLLS)
        .until(condition);
  }
}
