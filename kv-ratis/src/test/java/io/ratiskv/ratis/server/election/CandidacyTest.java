package io.ratiskv.ratis.server.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.server.LeadershipTransfer;
import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both followers of a cluster behave as if they were installing a snapshot. */
@Slow
class CandidacyTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path directory;

  private RaftServers servers;
  private RaftServer leader;
  private final List<RaftServer.Division> followers = new ArrayList<>();

  private void start(Duration electionTimeout) throws Exception {
    servers =
        RaftServers.start(
            directory,
            3,
            true,
            properties -> RaftSettings.electionTimeout(properties, electionTimeout),
            () ->
                new KvStateMachine(
                    SnapshotPolicy.DEFAULT,
                    StorageConfig.DEFAULT,
                    LongSteps.logged(),
                    (reason, message, cause) -> {},
                    new LogWorkarounds(),
                    entry -> {},
                    () -> {}));
    leader = servers.awaitLeader(TIMEOUT);
    for (RaftServer server : servers.running()) {
      RaftServer.Division division = servers.division(server);
      if (!server.getId().equals(leader.getId())) {
        await().atMost(TIMEOUT).until(() -> division.getInfo().getLastAppliedIndex() >= 0);
        division.getStateMachine().pause();
        followers.add(division);
      }
    }
  }

  @AfterEach
  void stop() throws IOException {
    servers.close();
  }

  @Test
  void anInstallingServerStartsNoTermButVotesForAServerThatHasFinished() throws Exception {
    start(RaftConfig.DEFAULT_ELECTION_TIMEOUT);
    long term = followers.get(0).getInfo().getCurrentTerm();

    servers.end(leader);

    await()
        .during(Duration.ofSeconds(4))
        .atMost(TIMEOUT)
        .until(() -> followers.stream().allMatch(each -> each.getInfo().getCurrentTerm() == term));
    LifeCycle finished = ((KvStateMachine) followers.get(1).getStateMachine()).getLifeCycle();
    finished.transition(LifeCycle.State.STARTING);
    finished.transition(LifeCycle.State.RUNNING);
    assertThat(servers.awaitLeader(TIMEOUT).getId()).isEqualTo(followers.get(1).getId());
  }

  @Test
  void aLeadershipTransferToAnInstallingServerFailsWithoutAnElection() throws Exception {
    // The leader must not step down when a busy machine pauses its followers.
    start(Duration.ofSeconds(5));
    RatisRaft raft = new RatisRaft(servers.division(leader), AddressBook.STORED);
    long term = raft.term();

    assertThatThrownBy(
            () -> new LeadershipTransfer(raft).to(followers.get(0).getId().toString()).join())
        .hasMessageContaining("did not take over");

    assertThat(followers.get(0).getInfo().getCurrentTerm()).isEqualTo(term);
    assertThat(raft.isLeader()).isTrue();
  }
}
