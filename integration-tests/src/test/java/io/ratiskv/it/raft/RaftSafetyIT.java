package io.ratiskv.it.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Explores schedules, and checks Raft's invariants throughout. A seed fixes the choices of faults,
 * but not the timing of threads, so a violation also lists the events that led to it.
 */
@Slow
class RaftSafetyIT {
  private static final Duration ROUND = Duration.ofSeconds(20);

  private final Trace trace = new Trace();

  @TempDir Path directory;

  /** {@code -Draft.seconds} and {@code -Dseed} choose a longer or another exploration. */
  @Test
  void noScheduleViolatesAnInvariantOfRaft() throws Exception {
    Duration time = Duration.ofSeconds(Long.getLong("raft.seconds", 40));
    long firstSeed = Long.getLong("seed", 1);
    long startNanos = System.nanoTime();
    try (Probes probes = new Probes()) {
      for (long seed = firstSeed; System.nanoTime() - startNanos < time.toNanos(); seed++) {
        Path data = directory.resolve("seed-" + seed);
        Exploration.run(seed, ROUND, data, probes, trace);
        long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        System.out.println("seed " + seed + ", after " + seconds + " s: " + trace.counts());
        if (trace.violation() != null) {
          throw new AssertionError("a violation with seed " + seed, trace.violation());
        }
        DurableFiles.deleteTree(data);
      }
    }
    assertThat(trace.counts().get(State.COMMIT)).as("observed commits").isPositive();
  }
}
