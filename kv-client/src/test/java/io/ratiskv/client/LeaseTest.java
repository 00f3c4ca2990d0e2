package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests leases over real gRPC, with a cluster clock that the test controls. */
@Timeout(30)
class LeaseTest {
  private final FakeCluster cluster = new FakeCluster(1);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void closingALeaseDeletesItsKeys() {
    Lease lease = client.lease(Duration.ofSeconds(10));
    assertThat(lease.ttl()).isEqualTo(Duration.ofSeconds(10));
    client.put("member/1", "x", lease);
    client.put("member/2", "x");
    client.expire("member/2", lease);
    assertThat(client.get("member/2").expiresAfter()).contains(lease.ttl());
    assertThat(lease.isHeld()).isTrue();
    lease.close();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lost()).isCancelled();
    assertThat(client.count(KeyRange.all())).isZero();
    assertThat(cluster.state().leases()).isZero();
  }

  @Test
  void aLeaseIsRenewedWhileTheClientIsIdle() {
    Lease lease = result(client.async().lease(Duration.ofSeconds(4)));
    client.put("member/1", "x", lease);
    for (int i = 1; i <= 4; i++) {
      // Only a renewal after the last advance lets the lease survive the next one.
      int before = cluster.state().renewals();
      await().until(() -> cluster.state().renewals() > before);
      cluster.state().advance(Duration.ofMillis(3900));
    }
    assertThat(lease.isHeld()).isTrue();
    assertThat(client.get("member/1").found()).isTrue();
  }

  @Test
  void aLeaseThatExpiredOnTheServersIsReportedAsLost() {
    KeptLease lease = (KeptLease) client.lease(Duration.ofHours(1));
    cluster.state().advance(Duration.ofHours(1));
    lease.renew();
    result(lease.lost());
    assertThat(lease.isHeld()).isFalse();
    lease.close();
    assertThat(lease.lost()).isCompletedWithValue(null);
  }

  @Test
  void closingAClientClosesItsLeases() {
    Lease lease = client.lease(Duration.ofSeconds(10));
    client.put("member/1", "x", lease);
    client.close();
    assertThat(cluster.state().leases()).isZero();
    assertThat(cluster.state().value("member/1")).isEmpty();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lost()).isCancelled();
    lease.close();
  }

  @Test
  void closingALeaseAndItsClientConcurrentlyAlwaysClosesTheLease() {
    for (int i = 0; i < 50; i++) {
      KvClient other = KvClient.builder().endpoints(cluster.endpoints()).build();
      Lease lease = other.lease(Duration.ofHours(1));
      CompletableFuture<Void> closed = CompletableFuture.runAsync(other::close);
      try {
        lease.close();
      } catch (ClientClosedException e) {
        // The other thread has already closed the client and its lease.
      }
      result(closed);
      assertThat(cluster.state().leases()).as("leases after %d closes", i).isZero();
    }
  }
}
