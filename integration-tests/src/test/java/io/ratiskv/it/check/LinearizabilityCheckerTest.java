package io.ratiskv.it.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.check.Simulation.Plan;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests the linearizability checker's explanations and resource limits. */
class LinearizabilityCheckerTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void theCheckerExplainsAViolation() {
    List<Operation> history =
        new Script()
            .put(1, "fine", "x", 0, 10)
            .append(1, "k", "a", 0, 10)
            .append(2, "k", "b", 20, 30)
            .put(3, "k", "later", 35, 90)
            .get(4, "k", "a", 40, 50)
            .operations();
    Verdict verdict = LinearizabilityChecker.check(history);
    assertThat(verdict.kind()).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
    // The explanation has the longest order, the resulting value and all candidates.
    assertThat(verdict.explanation())
        .contains("key k: the longest order has 2 of 4 operations")
        .containsSubsequence("#1 client 1 append k \"a\"", "#2 client 2 append k \"b\"")
        .contains("the value is then 2 bytes that no get has read")
        .contains("#3 client 3 put k \"later\"")
        .contains("before the end of\n    #4 client 4 get k -> \"a\" [40..50 ns]")
        .doesNotContain("fine");
  }

  @Test
  void theCheckerGivesUpAtItsStateLimit() {
    Verdict verdict = LinearizabilityChecker.check(hard(12), 1000, LONG);
    assertThat(verdict.kind()).isEqualTo(Verdict.Kind.UNKNOWN);
    assertThat(verdict.explanation()).contains("key k").contains("1001 states");
  }

  @Test
  void theCheckerGivesUpAtItsTimeLimit() {
    Verdict verdict = LinearizabilityChecker.check(hard(30), Long.MAX_VALUE, Duration.ofMillis(1));
    assertThat(verdict.kind()).isEqualTo(Verdict.Kind.UNKNOWN);
    assertThat(verdict.explanation()).contains("PT0.001S");
  }

  @Test
  void ordersOfAppendsThatNoGetTellsApartAreSearchedOnce() {
    Verdict verdict = LinearizabilityChecker.check(hard(12), 1 << 12, LONG);

    assertThat(verdict.kind()).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
  }

  @Test
  void versionsDecideTheOrderOfWritesThatWaitedThroughAnOutage() {
    Script script = new Script();
    for (int i = 0; i < 40; i++) {
      script.put(i, "k", "v" + i, i, 100).version(40 - i);
    }
    List<Operation> fresh = script.get(0, "k", "v0", 110, 120).version(40).operations();
    List<Operation> stale = script.get(0, "k", "v1", 130, 140).version(39).operations();

    assertThat(LinearizabilityChecker.check(fresh, 100, LONG)).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(LinearizabilityChecker.check(stale, 100, LONG).kind())
        .isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
  }

  @Test
  void manyUnknownWritesDoNotHideAStaleRead() {
    Script script = new Script();
    for (int i = 10; i < 30; i++) {
      script.append(i, "k", "a" + i, i, i).unknown().put(i, "k", "p" + i, i, i).unknown();
    }
    script.put(0, "k", "old", 40, 50).put(0, "k", "new", 60, 70).get(0, "k", "old", 80, 90);

    assertThat(LinearizabilityChecker.check(script.operations(), 100_000, LONG).kind())
        .isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
  }

  @Test
  void theCheckerContinuesAfterGivingUpOnOneKey() {
    Script script = new Script();
    overlapping(script, 12);
    List<Operation> history = script.put(1, "z", "a", 0, 1).get(1, "z", "b", 2, 3).operations();
    Verdict verdict = LinearizabilityChecker.check(history, 1000, LONG);
    assertThat(verdict.kind()).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
    assertThat(verdict.explanation()).contains("key z");
  }

  @Test
  void smallButHardHistoriesAreSearchedToTheEnd() {
    assertThat(LinearizabilityChecker.check(hard(6)).kind())
        .isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
  }

  @Test
  void aRepeatedSearchHasTheSameResult() {
    List<Operation> history =
        Change.value(
            Simulation.run(Plan.usual(100, 1, false), new SplittableRandom(7)),
            new SplittableRandom(8));
    assertThat(LinearizabilityChecker.check(history))
        .isEqualTo(LinearizabilityChecker.check(history));
  }

  /** Returns a history of concurrent appends and a get that no order of them explains. */
  private static List<Operation> hard(int appends) {
    Script script = new Script();
    overlapping(script, appends);
    return script.operations();
  }

  private static void overlapping(Script script, int appends) {
    for (int i = 0; i < appends; i++) {
      script.append(i, "k", Token.of(i, 0), 0, 10);
    }
    script.get(0, "k", "none of these", 20, 30);
  }
}
