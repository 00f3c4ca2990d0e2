package io.ratiskv.cli.cluster;

import static io.ratiskv.protocol.FeatureLevel.NEWEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ServerStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RulesComparisonTest {
  private static final int HOUR = 3600;

  private static ServerStatus server(String id, int uptimeSeconds, Long... digests) {
    ServerStatus.Role role =
        id.equals("n1") ? ServerStatus.Role.LEADER : ServerStatus.Role.FOLLOWER;
    return new ServerStatus(
        "kv",
        1,
        NEWEST,
        id,
        Duration.ofSeconds(uptimeSeconds),
        true,
        "",
        new ServerStatus.Raft(role, 1, "n1", "n1:7001", 1, 1, -1, 0, 1),
        new ServerStatus.Data(0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
        new ServerStatus.Sessions(0, Duration.ZERO, 0, 0),
        new ServerStatus.Storage("memory", 0, 0, false, 0, 0, Duration.ZERO),
        null,
        "",
        false,
        new ServerStatus.Backup(Duration.ZERO, Duration.ZERO, Duration.ZERO),
        List.of(digests));
  }

  private static ClusterView view(ServerStatus... statuses) {
    return new ClusterView(statuses.length, List.of(statuses));
  }

  @Test
  void anOutdatedServerFailsTheStatusEvenIfTheOthersKeepChangingTheirRules() {
    ClusterView view = view(server("n1", HOUR, 2L, 3L), server("n2", HOUR, 1L));

    assertThat(view.isHealthy()).isFalse();
    assertThat(view.lines())
        .anyMatch(line -> line.startsWith("ACCESS RULES DIFFER: n1 has 000000000003, n2 has"));
  }

  @Test
  void aDifferenceIsOnlyMentionedInItsFirstMinute() {
    for (ServerStatus changed : List.of(server("n2", HOUR, 1L, 2L), server("n2", 59, 2L))) {
      ClusterView view = view(server("n1", HOUR, 1L), changed);

      assertThat(view.isHealthy()).isTrue();
      assertThat(view.lines()).anyMatch(line -> line.startsWith("the access rules differ"));
    }
  }

  @Test
  void aServerThatReportsNoDigestIsNotCompared() {
    ClusterView view = view(server("n1", HOUR, 1L), server("n2", HOUR), server("n3", HOUR, 2L, 1L));

    assertThat(view.isHealthy()).isTrue();
    assertThat(view.lines()).hasSize(1);
  }
}
