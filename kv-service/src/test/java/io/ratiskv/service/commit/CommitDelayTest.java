package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitDelayTest {
  private static final long ENTRY = 1_000_000;

  private final CommitDelay commitDelay = new CommitDelay();
  private final long now = 7;

  @Test
  void aSingleClientNeverWaits() {
    commitDelay.entryFinished(1, ENTRY, 0, now);
    commitDelay.requestArrived();

    assertThat(commitDelay.waitNanos(0, now)).isZero();
  }

  @Test
  void theCommitDelayEndsWhenAsManyRequestsHaveArrivedAsTheLastEntryHeld() {
    commitDelay.entryFinished(3, ENTRY, 0, now);
    commitDelay.requestArrived();
    commitDelay.requestArrived();
    assertThat(commitDelay.waitNanos(0, now)).isPositive();

    commitDelay.requestArrived();

    assertThat(commitDelay.waitNanos(0, now)).isZero();
  }

  @Test
  void theCommitDelayIsNoLongerThanTheLastEntryTook() {
    commitDelay.entryFinished(3, ENTRY, 0, now);

    assertThat(commitDelay.waitNanos(0, now)).isEqualTo(ENTRY);
    assertThat(commitDelay.waitNanos(0, now + ENTRY)).isZero();
  }

  @Test
  void theCommitDelayIsAtMostFiveMilliseconds() {
    commitDelay.entryFinished(3, 1_000 * ENTRY, 0, now);

    assertThat(commitDelay.waitNanos(0, now)).isEqualTo(5_000_000);
  }

  @Test
  void aLargeEntryIsNotDelayedIfTheLastOneWasSlowBecauseOfItsWork() {
    commitDelay.entryFinished(3, ENTRY, ENTRY / 4, now);

    assertThat(commitDelay.waitNanos(10_000, now)).isPositive();
    assertThat(commitDelay.waitNanos(20_000, now)).isZero();
  }

  @Test
  void aLargeEntryIsDelayedIfTheLastOneWaitedForTheDiskOrTheNetwork() {
    commitDelay.entryFinished(3, ENTRY, ENTRY / 20, now);

    assertThat(commitDelay.waitNanos(20_000, now)).isPositive();
  }
}
