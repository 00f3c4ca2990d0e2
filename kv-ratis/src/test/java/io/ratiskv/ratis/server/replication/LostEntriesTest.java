package io.ratiskv.ratis.server.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class LostEntriesTest {
  private final LostEntries lost = new LostEntries();

  @Test
  void aLogThatStaysTooShortIsReportedOnceUntilItGrows() {
    assertThat(request(20, 10, 0)).isFalse();
    assertThat(request(20, 10, 4)).isFalse();
    assertThat(request(20, 10, 5)).isTrue();
    assertThat(request(20, 10, 6)).isFalse();
    assertThat(lost.isReported()).isTrue();

    assertThat(request(20, 11, 7)).isFalse();
    assertThat(lost.isReported()).isFalse();
  }

  @Test
  void aLogThatALeaderIsRepairingIsNotReported() {
    for (int end = 10; end < 20; end++) {
      assertThat(request(20, end, 10L * end)).isFalse();
    }
  }

  @Test
  void aLogWithAllAcknowledgedEntriesIsNotReportedHoweverLongItStandsStill() {
    assertThat(request(20, 20, 0)).isFalse();
    assertThat(request(20, 20, 1000)).isFalse();
  }

  private boolean request(long acknowledged, long end, long seconds) {
    return lost.update(
        acknowledged, end, Duration.ofSeconds(5), Duration.ofSeconds(seconds).toNanos());
  }
}
