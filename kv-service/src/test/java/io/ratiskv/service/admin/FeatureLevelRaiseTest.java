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
class FeatureLevelRaiseTest {
  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final List<String> fatals = new ArrayList<>();
  private final AtomicInteger asked = new AtomicInteger();
  private volatile int common;
  private final FeatureLevelRaise raise =
      new FeatureLevelRaise(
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
  void theLeaderRaisesTheLevelToTheHighestThatAllMembersKnow() throws Exception {
    clusterHas(1);
    common = 2;
    raise.check();
    assertThat(raft.next().entry().getFeatureLevel()).isEqualTo(2);
  }

  @Test
  void theLevelStaysWhileAMemberIsOlderOrSilent() {
    clusterHas(1);
    common = 1;
    awaitQuestion(1);
    common = 0;
    awaitQuestion(2);
    // The third poll starts only after the result of the second was processed.
    awaitQuestion(3);
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  private void awaitQuestion(int number) {
    await()
        .until(
            () -> {
              raise.check();
              return asked.get() >= number;
            });
  }

  @Test
  void nobodyIsAskedByAFollowerOrAtTheNewestLevel() {
    clusterHas(1);
    raft.loseLeadership();
    raise.check();
    raft.becomeLeader();
    clusterHas(3);
    raise.check();
    assertThat(asked).hasValue(0);
  }

  @Test
  void aServerStopsInAClusterOfAHigherLevelThanItKnows() {
    clusterHas(4);
    raise.check();
    assertThat(fatals)
        .containsExactly(
            "APPLY_FAILED: the cluster is at feature level 4, but this server supports at most 3."
                + " Upgrade it to the leader's version");
  }
}
