package io.ratiskv.client.internal.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.net.Endpoint;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeaderFinderTest {
  private static final long ELECTION_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);
  private static final Endpoint ONE = new Endpoint("h1", 1);
  private static final Endpoint OTHER = new Endpoint("h2", 2);

  private static final Endpoint THIRD = new Endpoint("h3", 3);
  private static final long SILENCE = Tuning.DEFAULT.silenceNanos();

  private final LeaderFinder finder = new LeaderFinder(List.of(ONE, OTHER), Tuning.DEFAULT);

  @Test
  void afterAFailoverTheReachableMemberWithTheLowestIdIsTriedFirst() {
    List<Endpoint> members = List.of(ONE, OTHER, THIRD);
    LeaderFinder three = new LeaderFinder(List.of(THIRD, OTHER, ONE), Tuning.DEFAULT);

    three.expectSuccessor(OTHER, members);
    assertThat(List.of(three.next(0), three.next(0), three.next(0)))
        .containsExactly(ONE, THIRD, OTHER);

    three.suspect(ONE, 0);
    three.expectSuccessor(OTHER, members);
    assertThat(three.next(0)).isEqualTo(THIRD);

    three.suspect(ONE, 0);
    three.expectSuccessor(OTHER, members);
    assertThat(three.next(100 * SILENCE)).as("long after the first has hung").isEqualTo(THIRD);
  }

  @Test
  void backoffGrowsWhileNoServerResponds() {
    for (int i = 0; i < 20; i++) {
      finder.next(0);
      finder.failed();
    }
    assertThat(finder.failed()).isGreaterThan(ELECTION_PAUSE);
  }

  @Test
  void backoffStaysShortWhileAFollowerRespondsAndTheOtherServerIsDown() {
    for (int i = 0; i < 20; i++) {
      assertThat(finder.next(0)).isEqualTo(ONE);
      assertThat(finder.failed()).isLessThanOrEqualTo(ELECTION_PAUSE);
      assertThat(finder.next(0)).isEqualTo(OTHER);
      finder.reached(OTHER);
      assertThat(finder.failed()).isLessThanOrEqualTo(ELECTION_PAUSE);
    }
  }

  @Test
  void backoffStaysShortWhileAFollowerRedirectsToADeadLeader() {
    finder.next(0);
    for (int i = 0; i < 20; i++) {
      finder.reached(OTHER);
      assertThat(finder.redirected(OTHER, null, 0)).isLessThanOrEqualTo(ELECTION_PAUSE);
      assertThat(finder.next(0)).isEqualTo(OTHER);
      assertThat(finder.failed()).isLessThanOrEqualTo(ELECTION_PAUSE);
      finder.next(0);
    }
  }

  @Test
  void anUnresponsiveServerIsRetriedLastEvenIfItWasFoundByARedirect() {
    LeaderFinder three = new LeaderFinder(List.of(ONE, OTHER, THIRD), Tuning.DEFAULT);
    assertThat(three.next(0)).isEqualTo(ONE);
    three.redirected(OTHER, null, 0);
    assertThat(three.next(0)).isEqualTo(OTHER);
    three.found();
    three.suspect(OTHER, 0);
    assertThat(three.next(0)).isEqualTo(THIRD);
    assertThat(three.next(0)).isEqualTo(ONE);
  }

  @Test
  void responsiveServersArePolledWhileTheyReplaceAnUnresponsiveLeader() {
    LeaderFinder three = new LeaderFinder(List.of(ONE, OTHER, THIRD), Tuning.DEFAULT);
    assertThat(three.next(0)).isEqualTo(ONE);
    three.suspect(ONE, 0);
    for (int i = 0; i < 3; i++) {
      assertThat(three.next(1)).isEqualTo(OTHER);
      assertThat(three.next(1)).isEqualTo(THIRD);
    }
    // After a while it is tried again: it may have recovered, but be partitioned from the others.
    assertThat(three.next(3 * SILENCE)).isEqualTo(ONE);
  }

  @Test
  void anUnresponsiveServerIsRetriedImmediatelyAfterARedirectOrIfItIsTheOnlyServer() {
    finder.suspect(ONE, 0);
    finder.redirected(ONE, null, 0);
    assertThat(finder.next(0)).isEqualTo(ONE);
    LeaderFinder alone = new LeaderFinder(List.of(ONE), Tuning.DEFAULT);
    alone.suspect(ONE, 0);
    assertThat(alone.next(0)).isEqualTo(ONE);
  }

  @Test
  void theTimeoutGrowsWithEachAttemptThatTimesOut() {
    for (int times : new int[] {1, 2, 3, 3}) {
      assertThat(Tuning.DEFAULT.timeoutNanos(finder.timeouts())).isEqualTo(times * SILENCE);
      finder.timedOut(finder.next(0), 0);
    }
  }

  @Test
  void onlyAnotherServerThatHasNotFailedMaySucceedALostLeader() {
    assertThat(finder.maySucceedLeader(OTHER)).as("at the start").isFalse();
    finder.lost(ONE, 0);
    assertThat(finder.maySucceedLeader(ONE)).isFalse();
    assertThat(finder.maySucceedLeader(OTHER)).isTrue();
    finder.suspect(OTHER, 0);
    assertThat(finder.maySucceedLeader(OTHER)).isFalse();
  }

  @Test
  void aClientWaitsForAnElectionBeforeItAsksForARelayToTheLostLeader() {
    finder.lost(ONE, 0);
    finder.suspect(ONE, 0);
    finder.redirected(ONE, OTHER, 0);
    assertThat(finder.next(0)).isEqualTo(ONE);
    finder.redirected(ONE, OTHER, SILENCE);
    assertThat(finder.next(SILENCE)).isEqualTo(OTHER.relay());
  }

  @Test
  void anUnreachableLeaderIsReachedThroughARelayWithALongerTimeout() {
    LeaderFinder finder = new LeaderFinder(List.of(ONE), Tuning.DEFAULT);
    finder.redirected(OTHER, ONE, 0);
    assertThat(finder.next(0)).isEqualTo(OTHER);
    finder.timedOut(OTHER, 0);

    assertThat(finder.next(0)).isEqualTo(ONE);
    finder.reached(ONE);
    finder.redirected(OTHER, ONE, 0);
    assertThat(finder.next(0)).isEqualTo(ONE.relay());
    assertThat(finder.timeouts()).isOne();

    finder.found();
    assertThat(finder.timeouts()).isZero();
    assertThat(finder.next(0)).as("not the address that cannot be reached").isEqualTo(ONE);
  }
}
