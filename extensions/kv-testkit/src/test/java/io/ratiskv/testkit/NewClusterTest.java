package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a cluster right after bootstrap. */
@Slow
class NewClusterTest {
  /** Ratis ignores the vote of a server with an empty log, so new servers start with a snapshot. */
  @Test
  void theFirstLeaderCanFailBeforeAllServersHaveItsEntries() {
    try (TestCluster cluster = TestCluster.start(List.of("n3"));
        KvClient kv = cluster.client().timeout(Duration.ofSeconds(30)).build()) {
      kv.put("before", "1");
      var _ = cluster.killLeader();
      cluster.heal();
      kv.put("after", "2");
      assertThat(kv.get("before").valueAsString()).isEqualTo("1");
    }
  }
}
