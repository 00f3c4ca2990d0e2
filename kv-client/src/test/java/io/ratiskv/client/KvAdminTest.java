package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class KvAdminTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(20));

  @AfterEach
  void close() {
    admin.close();
    cluster.close();
  }

  @Test
  void statusDescribesTheServerThatWasCalled() {
    ServerStatus status = admin.status(cluster.endpoint(1));
    assertThat(status.server()).isEqualTo("n1");
    assertThat(status.raft().role()).isEqualTo(ServerStatus.Role.FOLLOWER);
    assertThat(status.raft().term()).isEqualTo(3);
    assertThat(status.raft().snapshotIndex()).isEqualTo(-1);
    assertThat(status.data().digest()).isEqualTo(-7);
    assertThat(status.raft().leader()).isEmpty();
    assertThat(status.sessions().ttl()).isEqualTo(Duration.ofMinutes(10));
    assertThat(status.epoch()).isEqualTo(2);
    assertThat(status.sessions().expired()).isEqualTo(5);
    assertThat(status.featureLevel()).isEqualTo(2);
    assertThat(status.data().expiringKeys()).isEqualTo(8);
    assertThat(status.data().leases()).isEqualTo(3);
  }

  @Test
  void aSnapshotReturnsItsLogIndex() {
    assertThat(admin.snapshot(cluster.endpoint(0))).isEqualTo(42);
  }

  @Test
  void theSessionTtlCanBeChanged() {
    Duration ttl = Duration.ofSeconds(90);
    assertThat(admin.changeSessionTtl(cluster.endpoint(0), ttl)).isEqualTo(ttl);
    assertThatThrownBy(() -> admin.changeSessionTtl(cluster.endpoint(1), ttl))
        .isInstanceOf(UnavailableException.class);
  }

  @Test
  void aSessionTtlOutOfBoundsIsRejectedByTheClient() {
    for (Duration wrong :
        List.of(
            Duration.ZERO,
            Duration.ofMillis(999),
            Duration.ofDays(30).plusNanos(1),
            Duration.ofSeconds(Long.MAX_VALUE))) {
      assertThatThrownBy(() -> admin.changeSessionTtl(cluster.endpoint(0), wrong))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("must be between 1000 ms and 30 days, got " + wrong);
    }
  }

  @Test
  void failuresOfAdminCallsAreKvExceptions() {
    assertThatThrownBy(() -> admin.snapshot(cluster.endpoint(1)))
        .isInstanceOf(AccessDeniedException.class)
        .hasMessageContaining("not you");
    KvAdmin hasty = KvAdmin.withTimeout(Duration.ofMillis(300));
    assertThatThrownBy(() -> hasty.snapshot(cluster.endpoint(2)))
        .isInstanceOf(DeadlineExceededException.class);
    String dead = cluster.endpoint(2);
    cluster.kill(2);
    assertThatThrownBy(() -> admin.status(dead))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining(dead);
    hasty.close();
    assertThatThrownBy(() -> hasty.status(dead)).isInstanceOf(ClientClosedException.class);
  }

  @Test
  void aBackupHasNoDeadlineAndTimesOutOnlyWithoutProgress() throws IOException {
    assertThat(admin.backup(cluster.endpoint(0), OutputStream.nullOutputStream())).isEqualTo(4);

    try (KvAdmin hasty = KvAdmin.withTimeout(Duration.ofMillis(300))) {
      assertThatThrownBy(() -> hasty.backup(cluster.endpoint(1), OutputStream.nullOutputStream()))
          .isInstanceOf(DeadlineExceededException.class)
          .hasMessageContaining("no progress for 300 ms");
    }
  }
}
