package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.server.replication.Links;
import io.ratiskv.ratis.server.replication.PeerLink;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RaftHealthTest {
  private final RaftHealth.Delay delay = new RaftHealth.Delay();

  private long secondsBehind(long done, long due, long second) {
    return delay.measure(done, due, TimeUnit.SECONDS.toNanos(second)).toSeconds();
  }

  @Test
  void aServerThatIsAlwaysALittleBehindUnderLoadIsNotDelayed() {
    for (int second = 0; second < 20; second++) {
      assertThat(secondsBehind(100L * second, 100L * second + 50, second)).isZero();
    }
  }

  @Test
  void theDelayGrowsUntilTheAwaitedEntryIsReachedEvenIfEarlierOnesAreApplied() {
    assertThat(secondsBehind(10, 500, 0)).isZero();
    assertThat(secondsBehind(200, 510, 4)).isEqualTo(4);
    assertThat(secondsBehind(499, 520, 9)).isEqualTo(9);
    assertThat(secondsBehind(500, 520, 10)).isZero();
  }

  @Test
  void entriesThatWereTruncatedAreNoLongerAwaited() {
    assertThat(secondsBehind(10, 15, 0)).isZero();
    assertThat(secondsBehind(11, 11, 30)).isZero();
  }

  @Test
  void theGainIsThatOfTheLastSecondsAndNegativeWhileTheLagGrows() {
    RaftHealth.Gain gain = new RaftHealth.Gain();
    assertThat(gain.measure(1_000, 0)).isZero();
    assertThat(gain.measure(2_000, TimeUnit.SECONDS.toNanos(10))).isEqualTo(-100);
    assertThat(gain.measure(1_500, TimeUnit.SECONDS.toNanos(20))).isEqualTo(50);
  }

  @Test
  void aLeaderWithASlowDiskTransfersLeadershipOnlyToMuchFasterFollowers() {
    List<PeerLink> followers = List.of(Links.writing(5), Links.writing(400), Links.writing(2_500));

    assertThat(RaftHealth.fasterThan(Duration.ofSeconds(2), followers)).isEqualTo(2);
    assertThat(RaftHealth.fasterThan(Duration.ofSeconds(6), followers.subList(2, 3))).isZero();
  }
}
