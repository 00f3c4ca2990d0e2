package io.ratiskv.it.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Explores schedules, and checks Raft's invariants throughout, and that a quorum always recovers. A
 * seed fixes the choices of faults, but not the timing of threads, so a violation also lists the
 * events that led to it.
 */
@Slow
class RaftSafetyIT {
  private static final Duration ROUND = Duration.ofSeconds(20);

  /** How much longer a slow machine may take to reach the common states. */
  private static final int EXTRA_SECONDS = 120;

  /** This seed founds a cluster of three, and the next one a cluster of five. */
  private static final long DEFAULT_SEED = 5;

  /** The seeds that run however slow the machine is. */
  private static final int MIN_SEEDS = 2;

  private final Trace trace = new Trace();

  @TempDir Path directory;

  /**
   * {@code -Draft.seconds} and {@code -Dseed} choose a longer or another exploration. It ends early
   * after {@code -Draft.violations} seeds with a violation.
   */
  @Test
  void noScheduleViolatesAnInvariantOfRaft() throws Exception {
    long limit = Long.getLong("raft.seconds", 60);
    int maxViolations = Integer.getInteger("raft.violations", 1);
    List<String> violations = new ArrayList<>();
    long startNanos = System.nanoTime();
    long seconds = 0;
    long first = Long.getLong("seed", DEFAULT_SEED);
    try (Probes probes = new Probes()) {
      for (long seed = first;
          violations.size() < maxViolations
              && (seed < first + MIN_SEEDS
                  || seconds < limit + (unreached().isEmpty() ? 0 : EXTRA_SECONDS));
          seed++) {
        Path data = directory.resolve("seed-" + seed);
        Exploration.run(seed, ROUND, data, probes, trace);
        seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        String round = "seed " + seed + ", after " + seconds + " s: ";
        System.out.println(round + trace.counts());
        AssertionError violation = trace.violation();
        if (violation == null) {
          DurableFiles.deleteTree(data);
        } else {
          violation.printStackTrace(System.out);
          violations.add(round + violation.getMessage() + "\ndata in " + data);
        }
      }
    }
    if (!violations.isEmpty()) {
      throw new AssertionError(String.join("\n\n", violations));
    }
    assertThat(unreached()).as("the common states that were never reached").isEmpty();
  }

  private List<State> unreached() {
    return Stream.of(
            State.COMMIT, State.READ, State.CRASH, State.SNAPSHOT_INSTALLED, State.CLIENT_RESULT)
        .filter(state -> trace.counts().get(state) == 0)
        .toList();
  }
}
