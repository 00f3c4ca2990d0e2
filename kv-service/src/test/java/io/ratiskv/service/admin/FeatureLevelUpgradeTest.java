package io.ratiskv.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.statemachine.core.KvState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests a server that supports feature levels up to 3. */
class FeatureLevelUpgradeTest {
  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final List<String> fatals = new ArrayList<>();
  private final AtomicInteger asked = new AtomicInteger();
  private volatile int common;
  private final FeatureLevelUpgrade raise =
      new FeatureLevelUpgrade(
          3,
          () -> {
            asked.incrementAndGet();
            return common;
          },
          committer,
          (reason, message, cause) -> fatals.add(reason + ": " + message));

  private void clusterHas(int level) {
    raft.install(KvState.empty(0, level));
  }

  @Test
  void theLeaderRaisesTheLevelToTheHighestThatAllMembersSupport() throws Exception {
    clusterHas(1);
    common = 2;
    raise.check();
    assertThat(raft.next().entry().getFeatureLevel()).isEqualTo(2);
  }

  @Test
  void theLevelIsNotRaisedWhileAMemberIsOlderOrUnreachable() {
    clusterHas(1);
    common = 1;
    awaitPoll(1);
    common = 0;
    awaitPoll(2);
    // The third poll starts only after the result of the second was processed.
    awaitPoll(3);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  private void awaitPoll(int number) {
    await()
        .until(
            () -> {
              raise.check();
              return asked.get() >= number;
            });
  }

  @Test
  void membersAreNotPolledByAFollowerOrAtTheNewestLevel() {
    clusterHas(1);
    raft.loseLeadership();
    raise.check();
    raft.becomeLeader();
    clusterHas(3);
    raise.check();
    assertThat(asked).hasValue(0);
  }

  @Test
  void aServerStopsIfItDoesNotSupportTheClustersFeatureLevel() {
    clusterHas(4);
    raise.check();
    assertThat(fatals)
        .containsExactly(
            "APPLY_FAILED: the cluster is at feature level 4, but this server supports at most 3."
                + " Upgrade it to the leader's version");
  }
}
