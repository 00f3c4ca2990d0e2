package io.ratiskv.it.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.PutResult;
import io.ratiskv.client.Scan;
import io.ratiskv.client.StaleReads;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.Tool;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests clusters behind firewalls, slow links, high latency and load balancers. */
@Slow
class NetworkFaultsIT {
  private static final byte[] MEGABYTE = new byte[1_000_000];
  private static ProxiedServers servers;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    servers = new ProxiedServers(directory, SnapshotPolicy.DEFAULT);
  }

  @AfterAll
  static void stop() throws IOException {
    servers.close();
  }

  @AfterEach
  void heal() {
    for (TcpProxy proxy : servers.proxies()) {
      proxy.delay(Duration.ZERO);
      proxy.throttle(Long.MAX_VALUE);
      proxy.refuse(false);
    }
    servers.awaitEqualDigests();
  }

  private static KvClientBuilder client() {
    return KvClient.builder().endpoints(servers.advertised()).timeout(Eventually.TIMEOUT);
  }

  @Test
  void writesScansAndMirrorsContinueAfterAllConnectionsAreSilentlyDropped() {
    try (KvClient kv = client().build();
        Mirror mirror = kv.mirror(KeyRange.prefix("dropped/"))) {
      kv.put("dropped/1", "before");
      assertThat(kv.count(KeyRange.prefix("dropped/"))).isEqualTo(1);

      assertThat(servers.forgetAll()).isGreaterThan(6);

      kv.put("dropped/2", "after");
      assertThat(kv.count(KeyRange.prefix("dropped/"))).isEqualTo(2);
      Eventually.until("the mirror has the write", () -> mirror.get("dropped/2").found());
    }
  }

  /** gRPC's own pings would take 15 s to notice. */
  @Test
  void aMirrorLeavesADroppedConnectionThatAStaleGetNoticesFirst() {
    TcpProxy link = servers.clientProxy(servers.leader());
    try (KvClient kv = client().endpoints(link.endpoint().toString()).build();
        Mirror mirror = kv.mirror(KeyRange.prefix("noticed/"))) {
      kv.stale().get("k");
      kv.put("noticed/1", "before");
      link.forget();

      kv.stale().get("k");
      kv.put("noticed/2", "after");

      await().atMost(Duration.ofSeconds(10)).until(() -> mirror.get("noticed/2").found());
    }
  }

  @Test
  void aStaleGetThatTimesOutBehindAnUploadDoesNotRestartIt() {
    TcpProxy link = servers.clientProxy(servers.leader());
    try (KvClient kv = client().endpoints(link.endpoint().toString()).build()) {
      kv.stale().get("k");
      link.throttle(250_000);
      long before = link.carried();
      var upload = kv.async().put("slow", MEGABYTE);
      Eventually.until("the upload has started", () -> link.carried() - before > 100_000);

      kv.stale().get("k");

      upload.join();
      assertThat(link.carried() - before).isLessThan(1_300_000);
    }
  }

  @Test
  void aLeaseOutlastsItsTtlAfterAFirewallDropsAllConnections() {
    try (KvClient kv = client().build();
        Lease lease = kv.lease(Duration.ofSeconds(10))) {
      Eventually.until("a renewal is near", () -> lease.remaining().toMillis() < 7000);

      servers.forgetAll();

      assertOutlastsItsTtl(lease);
    }
  }

  /** A renewal would wait 20 s behind the state alone, and no timeout replaces the connection. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLargeStateAnUnreadScanAndABlockedListenerDelayNoRenewalOnASlowLink(boolean isRelayed) {
    String server = isRelayed ? servers.follower() : servers.leader();
    TcpProxy link = servers.clientProxy(server);
    String endpoint = link.endpoint().toString();
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    try (KvClient kv =
        Firewall.around(
                LabNetwork.toleratingPauses(client()), null, other -> !other.equals(endpoint))
            .endpoints(endpoint)
            .build()) {
      kv.mirror(KeyRange.prefix("bulk/")).onChange(unblocked::join);
      for (int i = 0; i < 40; i++) {
        kv.put("state/" + i, new byte[100_000]);
      }
      link.throttle(50_000);
      Lease lease = kv.lease(Duration.ofSeconds(6));
      kv.put("bulk/1", "blocks the listener");

      var unusedMirror = kv.async().mirror(KeyRange.prefix("state/"));
      var unusedScan = kv.scan(KeyRange.prefix("state/"));

      try {
        assertOutlastsItsTtl(lease);
      } finally {
        unblocked.complete(null);
      }
    }
  }

  /** The relay forwards only the complete value, so the client sees no transfer, only silence. */
  @Test
  void aLargeWatchedValueOnItsSlowWayToARelayArrivesAndCostsNoLease() {
    String leader = servers.leader();
    String relay = servers.listener(servers.follower()).toString();
    try (KvClient writer = client().endpoints(servers.listener(leader).toString()).build();
        KvClient kv =
            Firewall.around(client(), null, other -> !other.equals(relay))
                .endpoints(relay)
                .build();
        Lease lease = kv.lease(Duration.ofSeconds(10));
        Mirror mirror = kv.mirror(KeyRange.prefix("large/"))) {
      servers.clientProxy(leader).throttle(150_000);

      writer.put("large/1", MEGABYTE);

      Eventually.until("the mirror has the value", () -> mirror.get("large/1").found());
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void aSessionThatHasLeftASlowValueReturnsIfItGetsNoNewConnection() {
    String leader = servers.leader();
    TcpProxy link = servers.clientProxy(leader);
    String endpoint = link.endpoint().toString();
    try (KvClient writer = client().endpoints(servers.listener(leader).toString()).build()) {
      writer.put("crowded/0", "");
      try (KvClient kv =
              Firewall.around(client(), null, other -> !other.equals(endpoint))
                  .endpoints(endpoint)
                  .build();
          Mirror mirror = kv.mirror(KeyRange.prefix("crowded/"))) {
        link.refuse(true);
        link.throttle(300_000);

        writer.put("crowded/1", MEGABYTE);

        Eventually.until("the mirror has the value", () -> mirror.get("crowded/1").found());
        assertThat(kv.put("uncrowded", "").applied()).isTrue();
      }
    }
  }

  private static void assertOutlastsItsTtl(Lease lease) {
    await().during(lease.ttl()).atMost(lease.ttl().multipliedBy(2)).until(lease::isHeld);
  }

  @Test
  void theFollowersElectALeaderEvenIfTheirIdleConnectionsWereDropped() throws IOException {
    String leader = servers.leader();
    servers.forgetAll();
    servers.kill(leader);

    try (KvClient kv = client().build()) {
      assertThat(kv.put("elected", "yes").version()).isPositive();
    } finally {
      servers.start(leader);
    }
  }

  @Test
  void aClientContinuesWithTheOtherMembersWhenItsOnlyEndpointIsDown() throws IOException {
    String leader = servers.leader();
    try (KvClient kv = client().endpoints(servers.listener(leader).toString()).build()) {
      kv.put("learned", "before");
      servers.kill(leader);
      try {
        assertThat(kv.get("learned").valueAsString()).isEqualTo("before");
      } finally {
        servers.start(leader);
      }
    }
  }

  /** Only the watch is routed through the follower; gRPC's own pings would take 15 s to notice. */
  @Test
  void aMirrorBehindALoadBalancerLeavesAFollowerThatHangs() throws IOException {
    var leader = servers.listener(servers.leader());
    try (TcpProxy follower = new TcpProxy(List.of(servers.listener(servers.follower())));
        TcpProxy balancer = new TcpProxy(List.of(leader, follower.endpoint(), leader));
        KvClient kv = client().endpoints(balancer.endpoint().toString()).build()) {
      Mirror mirror = kv.mirror(KeyRange.prefix("balanced/"));
      assertThat(follower.forget()).isOne();

      kv.put("balanced/1", "v");

      await().atMost(Duration.ofSeconds(13)).until(() -> mirror.get("balanced/1").found());
    }
  }

  /** Such a proxy sends the streams of one connection to different servers. */
  @Test
  void mirrorsBehindAGrpcProxyLeaveAFollowerThatHangs(@TempDir Path directory) throws IOException {
    Tool.HAPROXY.require();
    int port = FreePorts.next();
    try (TcpProxy follower = new TcpProxy(List.of(servers.listener(servers.follower())))) {
      Process proxy = startGrpcProxy(directory, port, follower);
      try (KvClient kv = client().endpoints("127.0.0.1:" + port).build();
          Mirror first = kv.mirror(KeyRange.prefix("proxied/"));
          Mirror second = kv.mirror(KeyRange.prefix("proxied/"))) {
        // The client opens a stream for announcements meanwhile, which could reveal the hang.
        kv.put("settling", "", Expiry.after(Duration.ofSeconds(4)));
        Eventually.until("the client has settled", () -> !kv.get("settling").found());
        assertThat(follower.forget()).isPositive();

        kv.put("proxied/1", "v");

        // The watches' heartbeats alone would take 45 s to notice.
        await()
            .atMost(Duration.ofSeconds(35))
            .until(() -> first.get("proxied/1").found() && second.get("proxied/1").found());
      } finally {
        proxy.destroyForcibly();
      }
    }
  }

  private static Process startGrpcProxy(Path directory, int port, TcpProxy follower)
      throws IOException {
    String config =
        """
        global
          maxconn 200
        listen kv
          mode http
          balance roundrobin
          timeout connect 5s
          timeout client 1m
          timeout server 1m
          bind 127.0.0.1:%d proto h2
          server leader %s proto h2
          server follower %s proto h2
        """
            .formatted(port, servers.listener(servers.leader()), follower.endpoint());
    Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
    return new ProcessBuilder(Tool.program("haproxy"), "-db", "-f", file.toString())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("haproxy.out").toFile())
        .start();
  }

  @Test
  void aCallThatTakesSecondsOnTheWireCompletesAndIsSentOnce() throws IOException {
    try (TcpProxy link = new TcpProxy(List.of(servers.listener(servers.leader())));
        KvClient kv = client().endpoints(link.endpoint().toString()).build()) {
      link.throttle(300_000);

      kv.put("slow", MEGABYTE);
      assertThat(kv.get("slow").value()).isEqualTo(MEGABYTE);

      assertThat(link.carried()).isBetween(2_000_000L, 2_100_000L);
    }
  }

  @Test
  void aFollowerOnASlowLinkReceivesWhatItMissedOnceAndIsNotReadyBefore() throws IOException {
    String follower = servers.follower();
    servers.kill(follower);

    try (KvClient kv = client().build()) {
      kv.put("missed/1", MEGABYTE);
      kv.put("missed/2", MEGABYTE);
      kv.put("missed/3", MEGABYTE);
    }
    long missed = servers.status(servers.leader()).orElseThrow().raft().commitIndex();
    TcpProxy link = servers.peerProxy(follower);
    // At this rate, the transfer takes longer than Ratis's request timeout.
    link.throttle(600_000);
    long before = link.carried();

    servers.start(follower);

    Eventually.until("the follower is ready", () -> servers.metric(follower, "ratiskv_ready") == 1);
    assertThat(servers.status(follower).orElseThrow().raft().appliedIndex())
        .isGreaterThanOrEqualTo(missed);
    // The follower may reject the leader's first probe, which carries one entry.
    assertThat(link.carried() - before).isBetween(3_000_000L, 4_900_000L);
  }

  @Test
  void aCatchUpThatIsInterruptedWithManyEntriesInFlightResumesWithoutResendingThem()
      throws IOException {
    TcpProxy link = servers.peerProxy(servers.follower());
    link.throttle(100_000);
    long before = link.carried();
    // Write twice as much as the window of unacknowledged bytes.
    try (KvClient kv = client().build()) {
      for (int i = 0; i < 32; i++) {
        kv.put("interrupted", MEGABYTE);
      }
    }

    link.forget();
    link.throttle(20_000_000);
    link.delay(Duration.ofMillis(100));

    servers.awaitEqualDigests();
    assertThat(link.carried() - before).isBetween(32_000_000L, 40_000_000L);
  }

  @Test
  void aDistantLeaderSendsFurtherEntriesBeforeTheFirstIsCommitted() {
    servers.proxies().forEach(proxy -> proxy.delay(Duration.ofMillis(200)));
    Eventually.until(
        "the leader has measured the distance",
        () -> servers.metric(servers.leader(), "ratiskv_quorum_round_trip_seconds") >= 0.2);
    String leader = servers.leader();

    try (KvClient kv = client().endpoints(servers.listener(leader).toString()).build()) {
      List<CompletableFuture<PutResult>> puts = new ArrayList<>();
      Eventually.until(
          "several small entries are in flight",
          () ->
              puts.add(kv.async().put("distant", "v" + puts.size()))
                  && servers.metric(leader, "ratiskv_entries_in_flight") >= 3);

      assertThat(puts.stream().map(put -> put.join().version()).toList()).isSorted();
      assertThat(kv.get("distant").valueAsString()).isEqualTo("v" + (puts.size() - 1));
    }
  }

  @Test
  void aClientIsRelayedWhileItCannotReachTheLeaderAndConnectsDirectlyOnceItCan()
      throws IOException {
    String leader = servers.leader();
    String follower = servers.follower();
    Set<String> blocked = ConcurrentHashMap.newKeySet();
    blocked.addAll(servers.advertised());
    try (TcpProxy forward = new TcpProxy(List.of(servers.listener(follower)));
        KvClient kv =
            Firewall.around(client(), null, blocked::contains)
                .endpoints(forward.endpoint().toString())
                .build()) {
      kv.put("relayed/1", MEGABYTE);
      kv.put("relayed/2", MEGABYTE);
      try (Stream<Entry> entries = kv.scan(KeyRange.prefix("relayed/"))) {
        assertThat(entries.map(Entry::value)).containsExactly(MEGABYTE, MEGABYTE);
      }
      assertThat(forward.carried()).isGreaterThan(4_000_000);

      blocked.clear();

      Eventually.until(
          "a write bypasses the relay",
          () -> {
            long relayed = forward.carried();
            long direct = servers.clientProxy(leader).carried();
            kv.put("direct", "v");
            return forward.carried() == relayed && servers.clientProxy(leader).carried() > direct;
          });
    }
  }

  @Test
  void staleReadsAndBackupsWorkWithoutAQuorumAndReportTheirVersion() throws IOException {
    String survivor = servers.follower();
    String endpoint = servers.listener(survivor).toString();
    List<String> others = ProxiedServers.IDS.stream().filter(id -> !id.equals(survivor)).toList();
    try (KvClient kv =
            client().endpoints(servers.listener(others.get(0)).toString(), endpoint).build();
        KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT)) {
      kv.put("stale/a", "1");
      long version = kv.put("stale/ab", "2").version();
      servers.awaitEqualDigests();
      for (String id : others) {
        servers.kill(id);
      }

      StaleReads.Result result = kv.stale().get("stale/a");
      assertThat(result.value().valueAsString()).isEqualTo("1");
      assertThat(result.storeVersion()).isEqualTo(version);
      assertThat(kv.stale().get("stale/").value().found()).isFalse();
      List<Entry> entries = new ArrayList<>();
      assertThat(kv.stale().scan(Scan.of(KeyRange.prefix("stale/")), entries::add))
          .isEqualTo(version);
      assertThat(entries).hasSize(2);
      assertThat(admin.staleBackup(endpoint, OutputStream.nullOutputStream())).isPositive();
      assertThatThrownBy(() -> kv.withTimeout(Duration.ofMillis(300)).get("stale/a"))
          .isInstanceOf(DeadlineExceededException.class);
    } finally {
      for (String id : others) {
        servers.start(id);
      }
    }
  }
}
