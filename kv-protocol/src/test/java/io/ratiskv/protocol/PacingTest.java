package io.ratiskv.protocol;

import static io.ratiskv.protocol.Pacing.UNTIL_ACKNOWLEDGED;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PacingTest {
  private static final long MILLIS = 1_000_000;

  private final Pacing pacing = new Pacing(8, 1);

  @Test
  void aBatchIsSentImmediatelyIfNoneIsInFlight() {
    assertThat(pacing.waitNanos(0, false, 0, 0, 0)).isZero();
    assertThat(pacing.waitNanos(0, false, 0, 0, 80 * MILLIS)).isZero();
  }

  @Test
  void onAFastNetworkABatchWaitsForTheAcknowledgementHoweverLongThatTakes() {
    for (long age = 0; age < 100 * MILLIS; age += MILLIS / 10) {
      assertThat(pacing.waitNanos(1, false, age, age, MILLIS)).isEqualTo(UNTIL_ACKNOWLEDGED);
    }
  }

  @Test
  void anUnknownRoundTripTimeCountsAsAFastNetwork() {
    assertThat(pacing.waitNanos(1, false, 0, 0, 0)).isEqualTo(UNTIL_ACKNOWLEDGED);
  }

  @Test
  void onASlowNetworkTheWindowIsSpreadOverTheRoundTrip() {
    assertThat(pacing.waitNanos(3, false, 24 * MILLIS, 4 * MILLIS, 80 * MILLIS))
        .isEqualTo(6 * MILLIS);
    assertThat(pacing.waitNanos(3, false, 30 * MILLIS, 10 * MILLIS, 80 * MILLIS)).isZero();
  }

  @Test
  void pacedBatchesKeepAMinimumInterval() {
    assertThat(pacing.waitNanos(1, false, 0, 0, 4 * MILLIS)).isEqualTo(3 * MILLIS / 2);
  }

  @Test
  void pacingStopsOnceTheOldestBatchHasTakenThreeRoundTrips() {
    assertThat(pacing.waitNanos(2, false, 239 * MILLIS, 50 * MILLIS, 80 * MILLIS)).isZero();
    assertThat(pacing.waitNanos(2, false, 240 * MILLIS, 50 * MILLIS, 80 * MILLIS))
        .isEqualTo(UNTIL_ACKNOWLEDGED);
  }

  @Test
  void aLargeBatchWaitsOnlyForTheWindow() {
    assertThat(pacing.waitNanos(7, true, 900 * MILLIS, 0, 0)).isZero();
    assertThat(pacing.waitNanos(8, true, 0, 0, 80 * MILLIS)).isEqualTo(UNTIL_ACKNOWLEDGED);
  }

  @Test
  void unpacedBatchesDoNotWaitButStayWithinTheWindow() {
    assertThat(new Pacing(8, 2).waitNanos(1, false, 0, 0, 0)).isZero();
    assertThat(new Pacing(8, 2).waitNanos(2, false, 0, 0, 2 * MILLIS))
        .isEqualTo(UNTIL_ACKNOWLEDGED);
    assertThat(new Pacing(1, 2).waitNanos(1, false, 0, 0, 0)).isEqualTo(UNTIL_ACKNOWLEDGED);
  }
}
