package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RefusedException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** All tests share one cluster, and leave it running and connected. */
@Slow
@ExtendWith(KvClusterExtension.class)
class TestClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static TestCluster cluster;

  @BeforeAll
  static void start(TestCluster shared) {
    cluster = shared;
  }

  @Test
  void allTestsOfAClassShareOneCluster(TestCluster mine) {
    assertThat(mine).isSameAs(cluster);
    assertThat(cluster.servers()).contains(cluster.leader()).hasSize(3);
    assertThat(cluster.endpoints()).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void aKilledServerIsUnreachableAndRestartsWithItsData(KvClient kv) {
    kv.put("k", "v");
    String killed = cluster.killLeader();
    assertThat(cluster.leader()).isNotEqualTo(killed);
    assertThatThrownBy(() -> status(killed)).isInstanceOf(KvException.class);
    kv.put("k", "w");
    cluster.restart(killed);
    cluster.restart(killed);
    assertThat(status(killed).server()).isEqualTo(killed);
    // This majority includes the server that was down.
    String other = cluster.killLeader();
    assertThat(kv.get("k").valueAsString()).isEqualTo("w");
    cluster.restart(other);
  }

  @Test
  void killedServersLoseTheHistoryFromBeforeTheirSnapshotsAsInACrash(KvClient kv) {
    CompletableFuture<String> started = new CompletableFuture<>();
    String position;
    try (Watch watch = kv.watch(KeyRange.prefix("rows/"), reporting(started, true))) {
      assertThat(started).succeedsWithin(TIMEOUT).isEqualTo("reached");
      position = watch.position();
    }
    kv.put("rows/1", "a");
    // A follower's snapshot could otherwise precede the put.
    try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      long committed =
          cluster.endpoints().stream()
              .mapToLong(each -> admin.status(each).raft().commitIndex())
              .max()
              .orElseThrow();
      for (String endpoint : cluster.endpoints()) {
        await()
            .atMost(TIMEOUT)
            .until(() -> admin.status(endpoint).raft().appliedIndex() >= committed);
      }
    }
    cluster.snapshotNow();
    cluster.servers().forEach(cluster::kill);
    cluster.servers().forEach(cluster::restart);
    var unusedLeader = cluster.leader();

    CompletableFuture<String> resumed = new CompletableFuture<>();
    var _ = kv.watchChanges(KeyRange.prefix("rows/"), position, reporting(resumed, false));
    assertThat(resumed).succeedsWithin(TIMEOUT).isEqualTo("ended");
  }

  private static WatchListener reporting(CompletableFuture<String> event, boolean withProgress) {
    return new WatchListener() {
      @Override
      public void state(List<Entry> entries) {}

      @Override
      public void changed(List<Change> changes) {
        event.complete("changed");
      }

      @Override
      public void reached(long version) {
        if (withProgress) {
          event.complete("reached");
        }
      }

      @Override
      public void ended(KvException why) {
        event.complete("ended");
      }
    };
  }

  @Test
  void leadershipIsNotTransferredToAKilledServer(KvClient kv) {
    String leader = cluster.leader();
    String dead =
        cluster.servers().stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
    cluster.kill(dead);
    try {
      assertThat(refusalToTransfer(dead)).contains(dead + " is not responding");
      kv.put("k", "after the refusal");
    } finally {
      cluster.restart(dead);
    }
  }

  /**
   * Retries a leadership transfer until it is rejected, and returns the message. Until the leader
   * notices that the target is down, it attempts the transfer. If that fails immediately, the
   * leader steps down and another may be elected.
   */
  private static String refusalToTransfer(String to) {
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(10))) {
      long start = System.nanoTime();
      while (Duration.ofNanos(System.nanoTime() - start).compareTo(TIMEOUT) < 0) {
        try {
          admin.transferLeadership(endpoint(cluster.leader()), to);
        } catch (RefusedException e) {
          return String.valueOf(e.getMessage());
        } catch (UnavailableException e) {
          // Expected in the first second, before the leader notices that the target is down.
        }
      }
    }
    throw new AssertionError("it was not refused within " + TIMEOUT);
  }

  @Test
  void aPartitionedLeaderIsReplacedAndRejoinsAfterHealing(KvClient kv) {
    kv.put("k", "before");
    String partitioned = cluster.partitionLeader();
    String next = cluster.leader();
    assertThat(next).isNotEqualTo(partitioned);
    kv.put("k", "after");
    assertThat(status(partitioned).raft().term()).isLessThan(status(next).raft().term());
    cluster.heal();
    kv.put("k", "healed");
    assertThat(kv.get("k").valueAsString()).isEqualTo("healed");
    awaitSameTerm(partitioned);
  }

  @Test
  void writesFailWithoutAQuorum() {
    try (KvClient kv = cluster.client().timeout(TIMEOUT).build()) {
      kv.put("k", "v");
      cluster.kill("n1");
      cluster.kill("n2");
      assertThatThrownBy(() -> kv.withTimeout(Duration.ofMillis(700)).put("k", "w"))
          .isInstanceOf(KvException.class);
      cluster.restart("n1");
      cluster.restart("n2");
    }
    assertThat(cluster.leader()).isNotEmpty();
  }

  @Test
  void snapshotNowWritesASnapshotOnEveryServer(KvClient kv) {
    long version = kv.put("k", "v").version();
    // Only the leader is sure to have applied the write before it takes the snapshot.
    String leader = cluster.leader();
    cluster.snapshotNow();
    assertThat(status(leader).raft().snapshotIndex()).isGreaterThanOrEqualTo(version);
    assertThat(cluster.servers()).allMatch(id -> status(id).raft().snapshotIndex() >= 0);
  }

  @Test
  void anUnknownServerIsNamedInTheError() {
    assertThatThrownBy(() -> cluster.kill("n4"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("there is no server n4");
  }

  private static void awaitSameTerm(String id) {
    String leader = cluster.leader();
    long start = System.nanoTime();
    while (status(id).raft().term() != status(leader).raft().term()) {
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT);
      Thread.onSpinWait();
    }
  }

  private static ServerStatus status(String id) {
    try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      return admin.status(endpoint(id));
    }
  }

  private static String endpoint(String id) {
    return cluster.endpoints().get(cluster.servers().indexOf(id));
  }
}
