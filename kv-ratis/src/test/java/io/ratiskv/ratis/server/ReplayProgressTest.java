package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.server.ReplayProgress.Position;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplayProgressTest {
  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final long LATER = PATIENCE.toNanos();

  /** The replay of a server that restarted with a log up to index 100. */
  private final ReplayProgress restarted = new ReplayProgress(100, PATIENCE, 0);

  private static Position follower(long applied, long lastIndex) {
    return new Position(applied, lastIndex, lastIndex, 1, true, true);
  }

  private static Position leaderless(long applied, long committed) {
    return new Position(applied, committed, 100, 1, true, false);
  }

  @Test
  void aRestartedServerReplaysTheLogThatItStartedWithAndNoMore() {
    assertThat(restarted.isRunning(follower(99, 500), LATER)).isTrue();
    assertThat(restarted.isRunning(follower(100, 500), LATER)).isFalse();
  }

  @Test
  void truncatedEntriesAreNotWaitedFor() {
    assertThat(restarted.isRunning(follower(90, 90), 0)).isFalse();
  }

  @Test
  void withoutALeaderTheReplayIsSuspendedUntilOneAppears() {
    assertThat(restarted.isRunning(leaderless(40, 40), LATER - 1)).isTrue();
    assertThat(restarted.isRunning(leaderless(40, 60), LATER)).isTrue();
    assertThat(restarted.isRunning(leaderless(60, 60), LATER)).isFalse();

    assertThat(restarted.isRunning(follower(60, 101), LATER)).isTrue();
  }

  @Test
  void aJoiningServerReplaysUpToTheEntryThatAddsIt() {
    ReplayProgress joiner = new ReplayProgress(-1, PATIENCE, 0);

    assertThat(joiner.isRunning(new Position(50, 50, 50, 1, false, false), LATER)).isTrue();
    assertThat(joiner.isRunning(new Position(50, 80, 80, 80, true, true), LATER)).isTrue();
    assertThat(joiner.isRunning(new Position(80, 80, 90, 80, true, true), LATER)).isFalse();
  }

  @Test
  void aLaterMembershipChangeStartsNoReplay() {
    assertThat(restarted.isRunning(follower(100, 100), 0)).isFalse();

    assertThat(restarted.isRunning(new Position(100, 100, 101, 101, true, true), 0)).isFalse();
  }
}
