package io.ratiskv.server.admin;

import static io.ratiskv.protocol.FeatureLevel.NEWEST;
import static io.ratiskv.protocol.FeatureLevel.PREVIOUS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.statemachine.core.KvState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a leader raises the feature level. */
class FeatureLevelUpgradeTest {
  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();

  @BeforeEach
  void startAtThePreviousLevel() {
    raft.install(KvState.empty(0, PREVIOUS));
  }

  private static Optional<BootstrapState> supporting(int level) {
    return Optional.of(BootstrapState.newBuilder().setFeatureLevel(level).build());
  }

  private void check(Optional<BootstrapState> second, Optional<BootstrapState> third) {
    new FeatureLevelUpgrade(raft, committer, _ -> List.of(second, third), Runnable::run).check();
  }

  @Test
  void aMemberThatIsOlderOrSilentKeepsAllEntriesAtThePreviousLevel() throws Exception {
    check(supporting(NEWEST), supporting(PREVIOUS));
    check(supporting(NEWEST), Optional.empty());
    assertThat(raft.nothingSubmitted()).isTrue();

    var _ = committer.submitEmpty();
    assertThat(raft.next().entry().getFeatureLevel()).isEqualTo(PREVIOUS);
  }

  @Test
  void theLevelRisesOnceAllMembersSupportItAndCountsWhenItsEntryIsApplied() throws Exception {
    check(supporting(NEWEST), supporting(NEWEST));
    assertThat(committer.featureLevel()).isEqualTo(PREVIOUS);

    raft.apply(raft.next());
    assertThat(committer.featureLevel()).isEqualTo(NEWEST);
    check(supporting(NEWEST), supporting(NEWEST));
    assertThat(raft.nothingSubmitted()).isTrue();
  }

  @Test
  void olderDataRisesToThePreviousLevelWithoutASilentMember() throws Exception {
    raft.install(KvState.empty());

    check(supporting(NEWEST), Optional.empty());

    assertThat(raft.next().entry().getFeatureLevel()).isEqualTo(PREVIOUS);
  }
}
