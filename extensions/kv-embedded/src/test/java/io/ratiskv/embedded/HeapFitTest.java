package io.ratiskv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeapFitTest {
  private final HeapFit fit = new HeapFit();

  @Test
  void aMemberThatBecomesReadyBetweenFullHeapsKeepsRestarting() throws InterruptedException {
    fit.dataBytes = 0;
    for (int i = 0; i < 5; i++) {
      assertThat(fit.awaitRestart(Duration.ZERO)).isTrue();
      assertThat(fit.ended(new OutOfMemoryError())).isTrue();
      assertThat(fit.awaitRestart(Duration.ZERO)).isTrue();
      fit.becameReady();
      assertThat(fit.ended(new OutOfMemoryError())).isTrue();
    }
  }

  @Test
  void twoRestartsInARowThatFillTheHeapAreTheLast() throws InterruptedException {
    fit.dataBytes = 0;
    fit.awaitRestart(Duration.ZERO);
    assertThat(fit.ended(new OutOfMemoryError())).isTrue();
    fit.awaitRestart(Duration.ZERO);
    assertThat(fit.ended(new OutOfMemoryError())).isFalse();
  }

  @Test
  void dataThatTakesHalfOfTheHeapIsNotLoadedAgain() {
    fit.dataBytes = Runtime.getRuntime().maxMemory() / 2;

    assertThat(fit.ended(new IOException("No space left on device"))).isTrue();
    assertThat(fit.ended(new OutOfMemoryError())).isFalse();
  }

  @Test
  void dataForWhichTheApplicationLeavesNoRoomIsNotLoadedAgain() throws InterruptedException {
    // It would fit if the tests used less than a mebibyte of heap.
    fit.dataBytes = (Runtime.getRuntime().maxMemory() - (9 << 20)) / 2;

    assertThat(fit.ended(new OutOfMemoryError())).isTrue();
    assertThat(fit.awaitRestart(Duration.ZERO)).isFalse();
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
      assertThat(fit.ended(new IOException("no disk"))).isTrue();
    }
  }
}
