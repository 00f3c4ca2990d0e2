package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitDelayTest {
  private static final long ENTRY = 1_000_000;

  private final CommitDelay commitDelay = new CommitDelay();
  private final long now = 7;

  @Test
  void anEntryDoesNotWaitAfterALoneRequest() {
    commitDelay.answered(1, 0, ENTRY, now);
    commitDelay.arrived();

    assertThat(commitDelay.waitNanos(now)).isZero();
  }

  @Test
  void theCommitDelayEndsWhenAsManyRequestsArrivedAsWereAnswered() {
    commitDelay.answered(3, 0, ENTRY, now);
    commitDelay.arrived();
    commitDelay.arrived();
    assertThat(commitDelay.waitNanos(now)).isPositive();

    commitDelay.arrived();

    assertThat(commitDelay.waitNanos(now)).isZero();
  }

  @Test
  void twoRequestsThatOneResponseTriggersShareAnEntry() {
    // The first took an entry alone, and the second had to wait for it.
    commitDelay.answered(1, 1, ENTRY, now);
    commitDelay.arrived();
    commitDelay.submitted();
    commitDelay.answered(1, 0, ENTRY, now);

    commitDelay.arrived();
    assertThat(commitDelay.waitNanos(now)).isPositive();
    commitDelay.arrived();
    assertThat(commitDelay.waitNanos(now)).isZero();
  }

  @Test
  void theCommitDelayIsNoLongerThanTheLastEntryTook() {
    commitDelay.answered(3, 0, ENTRY, now);

    assertThat(commitDelay.waitNanos(now)).isEqualTo(ENTRY);
    assertThat(commitDelay.waitNanos(now + ENTRY)).isZero();
  }

  @Test
  void theCommitDelayIsAtMostFiveMilliseconds() {
    commitDelay.answered(3, 0, 1_000 * ENTRY, now);

    assertThat(commitDelay.waitNanos(now)).isEqualTo(5_000_000);
  }

  @Test
  void moreAndMoreEntriesDoNotWaitIfTheClientsDoNotReturn() {
    for (int without : new int[] {0, 1, 2, 4, 8, 16, 32, 64, 64}) {
      assertThat(entriesBeforeOneWaits()).isEqualTo(without);
      commitDelay.submitted();
    }
  }

  @Test
  void entriesWaitAgainOnceTheClientsReturn() {
    for (int i = 0; i < 5; i++) {
      entriesBeforeOneWaits();
      commitDelay.submitted();
    }
    entriesBeforeOneWaits();
    commitDelay.arrived();
    commitDelay.arrived();
    commitDelay.submitted();

    assertThat(entriesBeforeOneWaits()).isZero();
  }

  /** Counts the entries that don't wait, up to the next that does. That one is not submitted. */
  private int entriesBeforeOneWaits() {
    for (int entries = 0; ; entries++) {
      commitDelay.answered(4, 0, ENTRY, now);
      if (commitDelay.waitNanos(now) > 0) {
        return entries;
      }
      commitDelay.submitted();
    }
  }
}
