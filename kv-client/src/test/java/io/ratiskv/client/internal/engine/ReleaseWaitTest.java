package io.ratiskv.client.internal.engine;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.leader.Tuning;
import org.junit.jupiter.api.Test;

class ReleaseWaitTest {
  private ReleaseWait wait = new ReleaseWait(Tuning.DEFAULT, false);
  private int second;

  private int secondsWaited(int timeout) {
    int start = second;
    while (wait.hasTimeLeft(SECONDS.toNanos(timeout), SECONDS.toNanos(second))) {
      second++;
    }
    return second - start;
  }

  @Test
  void theReleasesOfOneOutageShareOneTimeout() {
    assertThat(secondsWaited(30)).isEqualTo(30);
    assertThat(secondsWaited(30)).isZero();
    wait.leaderReached();
    assertThat(secondsWaited(30)).isEqualTo(30);
  }

  @Test
  void aCloseCountsOnlyARecentWaitOfTheSameOutage() {
    secondsWaited(10);
    assertThat(wait.waitedNanos(SECONDS.toNanos(second))).isEqualTo(SECONDS.toNanos(10));
    assertThat(wait.waitedNanos(SECONDS.toNanos(second + 21))).isZero();
    wait.leaderReached();
    assertThat(wait.waitedNanos(SECONDS.toNanos(second))).isZero();
  }

  @Test
  void aMuchLaterReleaseHasItsOwnTimeout() {
    assertThat(secondsWaited(10)).isEqualTo(10);
    second += 21;
    assertThat(secondsWaited(10)).isEqualTo(10);
  }

  @Test
  void theWaitTakesAtMostAMinuteOrOneFailoverIfItIsBrief() {
    assertThat(secondsWaited(3600)).isEqualTo(60);
    wait = new ReleaseWait(Tuning.DEFAULT, true);
    assertThat(secondsWaited(3600)).isEqualTo(4);
  }
}
