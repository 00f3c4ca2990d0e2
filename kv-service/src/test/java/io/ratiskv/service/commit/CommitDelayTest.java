package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitDelayTest {
  private static final long ENTRY = 1_000_000;

  private final CommitDelay commitDelay = new CommitDelay();
  private final long now = 7;

  @Test
  void aSingleClientNeverWaits() {
    commitDelay.entryFinished(1, ENTRY, now);
    commitDelay.requestArrived();

    assertThat(commitDelay.waitNanos(now)).isZero();
  }

  @Test
  void theCommitDelayEndsWhenAsManyRequestsHaveArrivedAsTheLastEntryHeld() {
    commitDelay.entryFinished(3, ENTRY, now);
    commitDelay.requestArrived();
    commitDelay.requestArrived();
    assertThat(commitDelay.waitNanos(now)).isPositive();

    commitDelay.requestArrived();

    assertThat(commitDelay.waitNanos(now)).isZero();
  }

  @Test
  void theCommitDelayIsNoLongerThanTheLastEntryTook() {
    commitDelay.entryFinished(3, ENTRY, now);

    assertThat(commitDelay.waitNanos(now)).isEqualTo(ENTRY);
    assertThat(commitDelay.waitNanos(now + ENTRY)).isZero();
  }

  @Test
  void theCommitDelayIsAtMostFiveMilliseconds() {
    commitDelay.entryFinished(3, 1_000 * ENTRY, now);

    assertThat(commitDelay.waitNanos(now)).isEqualTo(5_000_000);
  }
}
