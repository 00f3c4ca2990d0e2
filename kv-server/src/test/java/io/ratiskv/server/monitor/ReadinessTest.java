package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ServerStatus.Role;
import io.ratiskv.ratis.server.RaftHealth.Progress;
import io.ratiskv.ratis.server.RaftStatus;
import io.ratiskv.server.monitor.StatusReport.Readiness;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReadinessTest {
  private static final Leader N1 = Leader.newBuilder().setServer("n1").build();

  private static final Progress CURRENT = new Progress(true, Duration.ZERO, false);

  @Test
  void aServerWhosePeriodicChecksAreBlockedIsNotReady() {
    Readiness leads = of(Role.LEADER, true, N1, true, 0);
    assertThat(leads.withChecks(Duration.ofSeconds(3))).isEqualTo(leads);
    assertThat(leads.withChecks(Duration.ofSeconds(11)))
        .isEqualTo(
            new Readiness(false, "leads, but its periodic checks have been blocked for 11 s"));
  }

  @Test
  void aLeaderThatAcceptsWritesAndAFollowerWithLittleLagAreReady() {
    assertThat(of(Role.LEADER, true, N1, true, 0)).isEqualTo(new Readiness(true, "leads"));
    assertThat(of(Role.FOLLOWER, false, N1, true, 1000))
        .isEqualTo(new Readiness(true, "follows n1"));
  }

  @Test
  void aServerThatIsNotReadyReportsTheReason() {
    assertThat(of(Role.LEADER, false, N1, true, 0).words()).contains("does not take writes yet");
    assertThat(of(Role.CANDIDATE, false, null, true, 0))
        .isEqualTo(new Readiness(false, "knows no leader, and can't reach n2 (why)"));
    assertThat(of(Role.FOLLOWER, false, N1, false, 0).words()).contains("doesn't vote");
    assertThat(of(Role.FOLLOWER, false, N1, true, 1001))
        .isEqualTo(new Readiness(false, "follows n1, and is 1001 log entries behind: not gaining"));
  }

  @Test
  void aServerWithHeartbeatsButNoProgressIsNotReady() {
    RaftStatus leader = new RaftStatus("", Role.LEADER, true, N1, true, 7, 42, 42, 0, -1);
    RaftStatus follower = new RaftStatus("", Role.FOLLOWER, false, N1, true, 7, 42, 42, 0, -1);
    Progress stalled = new Progress(true, Duration.ofSeconds(6), true);

    assertThat(Readiness.of(leader, stalled, ""))
        .isEqualTo(
            new Readiness(
                false, "leads, but commits are stalled: a log entry has been waiting for 6 s"));
    assertThat(Readiness.of(follower, stalled, "").isReady()).isFalse();
    assertThat(Readiness.of(follower, new Progress(false, Duration.ZERO, false), ""))
        .isEqualTo(new Readiness(false, "follows n1, but has not caught up with its log yet"));
  }

  @Test
  void aFollowerThatHasLostEntriesNamesTheRemedy() {
    RaftStatus follower = new RaftStatus("", Role.FOLLOWER, false, N1, true, 7, 42, 42, 6000, -1);

    assertThat(Readiness.of(follower, new Progress(true, Duration.ZERO, false, 0, true), ""))
        .isEqualTo(
            new Readiness(
                false,
                "follows n1, but has lost entries that it had acknowledged: stop it and run 'kv rejoin'"));
  }

  @Test
  void aServerThatCatchesUpReportsItsRemainingEntriesAndItsSpeed() {
    RaftStatus joiner = new RaftStatus("", Role.FOLLOWER, false, N1, true, 7, 42, 42, 6000, -1);
    assertThat(Readiness.of(joiner, new Progress(false, Duration.ZERO, false, 200), "").words())
        .isEqualTo(
            "follows n1, but has not caught up with its log yet, and is 6000 log entries behind:"
                + " gaining 200 per second, about 30 s left");
    assertThat(Readiness.of(joiner, new Progress(false, Duration.ZERO, false, -5), "").words())
        .endsWith("6000 log entries behind: not gaining");
  }

  private static Readiness of(
      Role role, boolean leads, @Nullable Leader leader, boolean votes, long lag) {
    return Readiness.of(
        new RaftStatus("", role, leads, leader, votes, 7, 42, 42 - lag, lag, -1),
        CURRENT,
        "n2 (why)");
  }
}
