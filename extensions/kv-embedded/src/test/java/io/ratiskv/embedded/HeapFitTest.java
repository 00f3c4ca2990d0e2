package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeapFitTest {
  private final HeapFit fit = new HeapFit();

  @Test
  void aMemberThatBecomesReadyBetweenFullHeapsKeepsRestarting() throws InterruptedException {
    for (int i = 0; i < 5; i++) {
      fit.awaitRestart(Duration.ZERO);
      assertThat(fit.ended(true)).isTrue();
      fit.awaitRestart(Duration.ZERO);
      fit.becameReady();
      assertThat(fit.ended(true)).isTrue();
    }
  }

  @Test
  void aMemberThatCannotStartForAnotherReasonKeepsRestarting() throws InterruptedException {
    for (int i = 0; i < 5; i++) {
      fit.awaitRestart(Duration.ZERO);
      assertThat(fit.ended(false)).isTrue();
    }
  }
}
