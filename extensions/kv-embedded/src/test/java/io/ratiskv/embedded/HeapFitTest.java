package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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
  void aCloseByRatisCountsAsAFullHeapOnlyIfTheHeapHasFilledUp() throws InterruptedException {
    fit.awaitRestart(Duration.ZERO);
    assertThat(fit.isFullHeap(new IllegalStateException("CLOSING"))).isFalse();

    fit.room.clear();

    assertThat(fit.isFullHeap(new IllegalStateException("CLOSING"))).isTrue();
    assertThat(fit.isFullHeap(new IOException("No space left on device"))).isFalse();
  }

  @Test
  void aMemberThatCannotStartForAnotherReasonKeepsRestarting() throws InterruptedException {
    for (int i = 0; i < 5; i++) {
      fit.awaitRestart(Duration.ZERO);
      assertThat(fit.ended(false)).isTrue();
    }
  }
}
