package io.ratiskv.ratis.server.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.transport.DivisionWorkarounds;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts two of three servers: a slow voter that never becomes a candidate, and a candidate. */
@Slow
class FirstElectionTest {
  private static final String VOTER = "RaftServerImpl.requestVote";
  private static final Duration TIMEOUT = RaftConfig.DEFAULT_ELECTION_TIMEOUT;

  @TempDir Path directory;

  @AfterEach
  void removeDelay() {
    CodeInjectionForTesting.put(VOTER, (server, from, args) -> false);
  }

  @Test
  void aNewServerWinsWithAVoteThatTakesLongerThanItsFirstElectionTimeout() throws Exception {
    CodeInjectionForTesting.put(
        VOTER,
        (server, from, args) -> {
          Uninterruptibles.sleepUninterruptibly(TIMEOUT.dividedBy(2));
          return true;
        });
    Queue<Duration> timeouts = new ArrayDeque<>(List.of(Duration.ofHours(1), TIMEOUT));
    try (RaftServers servers =
        RaftServers.start(
            directory,
            2,
            true,
            properties -> RaftSettings.electionTimeout(properties, timeouts.remove()),
            () ->
                new KvStateMachine(
                    SnapshotPolicy.DEFAULT,
                    StorageConfig.DEFAULT,
                    LongSteps.logged(),
                    (reason, message, cause) -> {},
                    new LogWorkarounds(),
                    entry -> {},
                    () -> {}))) {
      RaftServer candidate = servers.running().get(1);
      DivisionWorkarounds.attach(servers.division(candidate));

      assertThat(servers.awaitLeader(Duration.ofSeconds(30)).getId()).isEqualTo(candidate.getId());
    }
  }
}
