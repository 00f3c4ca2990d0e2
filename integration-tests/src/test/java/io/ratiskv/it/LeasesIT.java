package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Change;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.client.LeaseEndedException;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests keys that expire after a TTL or with their client's lease. */
@Slow
class LeasesIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3).withEngines(Engines.MIXED);

  /** Records the deleted keys that a watch reports, grouped by notification. */
  private static final class Deletions implements WatchListener {
    final List<List<String>> together = new CopyOnWriteArrayList<>();
    volatile boolean ready;

    @Override
    public void state(List<Entry> entries) {
      ready = true;
    }

    @Override
    public void changed(List<Change> changes) {
      List<String> deleted =
          changes.stream().filter(Change::deleted).map(Change::keyAsString).toList();
      if (!deleted.isEmpty()) {
        together.add(deleted);
      }
    }
  }

  @Test
  void aKeyExpiresAfterItsTtlAndNotBeforeEvenIfTheLeaderDies() throws IOException {
    Duration ttl = Duration.ofSeconds(4);
    try (KvClient kv = cluster.client()) {
      long called = System.nanoTime();
      kv.put("session", "42", Expiry.after(ttl));
      kv.put("for good", "42");
      String leader = cluster.leader();
      cluster.kill(leader);

      // The last read that finds the key may have started just before it expired.
      while (kv.get("session").found()) {
        assertThat(kv.get("for good").found()).isTrue();
      }
      assertThat(Duration.ofNanos(System.nanoTime() - called)).isGreaterThan(ttl);

      cluster.restart(leader);
      cluster.awaitEqualDigests();
    }
  }

  @Test
  void theKeysOfAnExpiredLeaseAreDeletedAtomically() {
    Deletions deletions = new Deletions();
    List<String> keys = IntStream.range(0, 100).mapToObj(i -> "gone/%02d".formatted(i)).toList();
    try (KvClient kv = cluster.client();
        Watch watch = kv.watch(KeyRange.prefix("gone/"), deletions);
        RawSession dead = new RawSession(cluster)) {
      Eventually.until("the watch has begun", () -> deletions.ready);
      dead.applied(1, 1, Messages.operations(Leases.open(7, 60_000)));
      for (int i = 0; i < keys.size(); i++) {
        dead.applied(2 + i, 2 + i, Messages.operations(Leases.put(keys.get(i), 7)));
      }

      // Shorten the lease, and never renew it again.
      dead.applied(102, 102, Messages.operations(Leases.renew(7, 100)));
      Eventually.until("the keys are gone", () -> !deletions.together.isEmpty());
      assertThat(deletions.together).containsExactly(keys);
      assertThat(kv.count(KeyRange.prefix("gone/"))).isZero();
      assertThat(watch.version()).isPositive();
    }
  }

  @Test
  void aLeaseOutlivesALeaderAndARestartOfAllServers() throws IOException {
    try (KvClient kv = cluster.client()) {
      Lease lease = kv.lease(Duration.ofSeconds(30));
      kv.put("worker", "me", lease);
      cluster.elect(cluster.followers().get(0));
      cluster.restartAll();
      long restarted = System.nanoTime();
      Eventually.until(
          "the lease lasts longer than a renewal before the restart could make it",
          () -> {
            long passed = System.nanoTime() - restarted;
            return lease.isHeld() && passed + lease.remaining().toNanos() > lease.ttl().toNanos();
          });
      assertThat(kv.get("worker").found()).isTrue();
      assertThat(lease.isHeld()).isTrue();

      lease.close();
      assertThat(kv.get("worker").found()).isFalse();
      assertThatThrownBy(() -> kv.put("worker", "me again", lease))
          .isInstanceOf(LeaseEndedException.class);
    }
  }

  @Test
  void aClientWithoutAQuorumConsidersItsLeaseLostBeforeTheServersExpireIt() {
    String leader = cluster.leader();
    Predicate<String> isLeader = cluster.endpoint(leader)::equals;
    try (KvClient kv = clientWithout(isLeader.negate());
        KvClient other = clientWithout(isLeader)) {
      Lease lease = kv.lease(Duration.ofSeconds(5));
      kv.put("leader", "me", lease);
      cluster.isolate(leader);

      Eventually.until("the quorum has expired the lease", () -> !other.get("leader").found());

      assertThat(lease.isHeld()).isFalse();
      cluster.heal();
      assertThat(lease.lost()).succeedsWithin(Eventually.TIMEOUT);
    }
  }

  private static KvClient clientWithout(Predicate<String> blockedEndpoints) {
    return Firewall.around(cluster.builder(), null, blockedEndpoints)
        .timeout(Eventually.TIMEOUT)
        .build();
  }

  @Test
  void manyKeysThatExpireAtTheSameTimeAreAllDeleted() {
    try (KvClient kv = cluster.client()) {
      for (int i = 0; i < 10; i++) {
        Transaction transaction = new Transaction();
        for (int j = 0; j < 500; j++) {
          transaction.put("many/" + i + "/" + j, "", Expiry.after(Duration.ofSeconds(1)));
        }
        kv.commit(transaction);
      }
      Eventually.until("all are gone", () -> kv.count(KeyRange.prefix("many/")) == 0);
      cluster.awaitEqualDigests();
    }
  }
}
