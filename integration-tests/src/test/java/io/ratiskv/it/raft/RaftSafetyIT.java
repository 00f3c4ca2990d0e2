package io.ratiskv.it.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
    long rounds = Math.max(1, Long.getLong("raft.seconds", 60) / ROUND.toSeconds());
    long firstSeed = Long.getLong("seed", 1);
    long startNanos = System.nanoTime();
    try (Probes probes = new Probes()) {
      for (long seed = firstSeed; seed < firstSeed + rounds; seed++) {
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
    for (State common : List.of(State.COMMIT, State.READ, State.CRASH, State.SNAPSHOT_INSTALLED)) {
      assertThat(trace.counts().get(common)).as("how often %s was reached", common).isPositive();
    }
  }
}
