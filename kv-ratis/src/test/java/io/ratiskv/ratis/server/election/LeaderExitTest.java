package io.ratiskv.ratis.server.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops the leader of a cluster whose election timeout is longer than the test takes. */
@Slow
class LeaderExitTest {
  private static final int SERVERS = 3;
  private static final long TIMEOUT_MILLIS = 30_000;

  /**
   * Less than any follower's remaining timeout: the last heartbeat is at most half a timeout old.
   */
  private static final Duration LESS_THAN_A_TIMEOUT = Duration.ofSeconds(14);

  /** Allows for further elections if the first has no winner. */
  private static final Duration SOME_TIMEOUTS = Duration.ofMinutes(5);

  @TempDir Path directory;

  private static boolean isWrittenEverywhere(RaftServers servers) throws IOException {
    for (RaftServer server : servers.running()) {
      if (servers.division(server).getRaftLog().getFlushIndex() < 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns settings under which only the last server to start is a candidate in the first
   * election, which avoids a split vote.
   */
  private static Consumer<RaftProperties> longTimeouts() {
    TimeDuration timeout = RaftServers.millis(TIMEOUT_MILLIS);
    TimeDuration twice = RaftServers.millis(2 * TIMEOUT_MILLIS);
    AtomicInteger started = new AtomicInteger();
    return properties -> {
      RaftServerConfigKeys.Rpc.setTimeoutMin(properties, timeout);
      RaftServerConfigKeys.Rpc.setTimeoutMax(properties, twice);
      if (started.incrementAndGet() < SERVERS) {
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, timeout);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, twice);
      }
    };
  }

  @Test
  void aStoppedLeaderIsReplacedBeforeTheElectionTimeout() throws Exception {
    try (RaftServers servers = RaftServers.start(directory, SERVERS, true, longTimeouts())) {
      RaftServer first = servers.awaitLeader(SOME_TIMEOUTS);
      // A follower with an empty log does not start an early election.
      await().until(() -> isWrittenEverywhere(servers));
      long term = servers.division(first).getInfo().getCurrentTerm();
      servers.end(first);
      RaftServer second = servers.awaitLeader(LESS_THAN_A_TIMEOUT);
      assertThat(servers.division(second).getInfo().getCurrentTerm()).isGreaterThan(term);
    }
  }
}
