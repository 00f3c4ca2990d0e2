package io.ratiskv.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.check.History;
import io.ratiskv.it.check.Output;
import org.junit.jupiter.api.Test;

/** Tests which runs count as inconclusive, because only those are repeated. */
class JudgementTest {
  private final History history = new History(failure -> false);
  private final Judgement judgement = new Judgement(/* cluster= */ null, history);

  @Test
  void aRunWithTooManyFailedResolvesIsInconclusiveAndDoesNotPass() {
    var _ = history.put(0, "k", "v");

    judgement.judgeHistory(1);

    assertThat(judgement.isInconclusive()).isTrue();
    assertThat(judgement.problems()).hasSize(1);
  }

  @Test
  void writesThatAreLeftUnresolvedOnPurposeDoNotMakeARunInconclusive() {
    history.put(0, "k", "v").info();

    judgement.judgeHistory(0);

    assertThat(judgement.problems()).isEmpty();
  }

  @Test
  void aViolationIsConclusiveEvenInAVoidRun() {
    judgement.addGap("void");
    history.get(0, "k").sync(() -> "never written", value -> Output.read(true, value, 1));

    judgement.judgeHistory(0);

    assertThat(judgement.isInconclusive()).isFalse();
    assertThat(judgement.evidence()).contains("never written");
  }
}
