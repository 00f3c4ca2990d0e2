package io.ratiskv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.RefusedException;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.metrics.Metrics;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests embedded members through the public API, as an application uses them. */
class KvMemberTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  private final List<KvMember> running = new ArrayList<>();

  @AfterEach
  void close() {
    running.forEach(KvMember::close);
  }

  @Test
  void aThreeMemberClusterStaysAvailableWhileOneMemberStopsAndRestarts() throws Exception {
    String members = members("n1", "n2", "n3");
    KvMember first = start("n1", members);
    KvMember second = start("n2", members);
    KvMember third = start("n3", members);
    // No need to wait for startup: the client waits for a leader.
    first.client().put("greeting", "hello");
    assertThat(second.client().get("greeting").valueAsString()).isEqualTo("hello");

    third.close();
    assertThat(third.isRunning()).isFalse();
    first.client().put("greeting", "hello again");

    assertThat(start("n3", members).awaitRunning(TIMEOUT)).isTrue();
    second.close();
    assertThat(first.client().get("greeting").valueAsString()).isEqualTo("hello again");
  }

  @Slow
  @Test
  void aClusterGrowsFromOneToThreeToFiveAndShrinksAgain() throws Exception {
    List<String> all = List.of(members("n1", "n2", "n3", "n4", "n5").split(","));
    String three = String.join(",", all.subList(0, 3));
    try (KvMember alone = start("n1", all.get(0))) {
      alone.client().put("k", "v");
    }

    // n2 starts while there is no leader that could add it.
    KvMember second = start("n2", three);
    await().atMost(TIMEOUT).until(() -> second.status().contains("n1"));
    KvMember first = start("n1", three);
    assertThat(second.awaitRunning(TIMEOUT)).isTrue();
    await()
        .atMost(TIMEOUT)
        .until(first::status, status -> status.contains("n3 (copies of the data: 2)"));

    KvMember third = start("n3", three);
    KvMember fourth = start("n4", String.join(",", all));
    KvMember fifth = start("n5", String.join(",", all));
    for (KvMember member : List.of(third, fourth, fifth)) {
      assertThat(member.awaitRunning(TIMEOUT)).as(member::status).isTrue();
    }
    assertThat(fifth.members().members()).hasSize(5);
    // The leader has metrics per follower, but Spring Boot's Prometheus library rejects duplicate
    // names.
    for (KvMember member : List.of(first, second, third, fourth, fifth)) {
      assertThat(member.metrics().collect())
          .extracting(metric -> metric.getMetadata().getName())
          .doesNotHaveDuplicates();
    }

    first.removeMember("n1");
    assertThat(fifth.removeMember("n2").members())
        .extracting(ClusterMembers.Member::id)
        .containsExactly("n3", "n4", "n5");
    await().atMost(TIMEOUT).until(() -> !first.isRunning() && !second.isRunning());
    third.close();
    assertThat(fifth.client().get("k").valueAsString()).isEqualTo("v");
  }

  @Slow
  @Test
  void aMemberWithoutAQuorumIsNotReadyInTheApiAndInItsMetrics() throws Exception {
    String members = members("n1", "n2");
    KvMember first = start("n1", members);
    KvMember second = start("n2", members);
    PrometheusRegistry registry = new PrometheusRegistry();
    registry.register(first.metrics());
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(Metrics.text(registry)).contains("\nratiskv_ready 1"));
    assertThat(Metrics.text(registry))
        .contains("ratiskv_data_bytes_limit", "ratis_log_worker_sync_seconds_bucket")
        .doesNotContain("jvm_");

    second.close();
    await()
        .atMost(TIMEOUT)
        .until(() -> !first.isRunning() && first.status().startsWith("not ready"));
    first.close();
    assertThat(Metrics.text(registry)).contains("ratiskv_ready 0");
  }

  @Slow
  @Test
  void closingOnAnInterruptedThreadFreesThePortsAndTheDefaultLimitIsATwelfthOfTheHeap()
      throws Exception {
    String http = "127.0.0.1:" + FreePorts.next();
    KvMember.Builder settings = KvMember.builder("n1", members("n1"), directory).http(http);
    KvMember member = start(settings);
    assertThat(member.awaitRunning(TIMEOUT)).isTrue();
    Thread.currentThread().interrupt();
    member.close();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(member.status()).isEqualTo("closed");

    assertThat(start(settings).awaitRunning(TIMEOUT)).isTrue();
    try (InputStream status = URI.create("http://" + http + "/status").toURL().openStream()) {
      assertThat(new String(status.readAllBytes(), UTF_8))
          .contains("\"dataBytesLimit\":" + Runtime.getRuntime().maxMemory() / 12);
    }
  }

  @Slow
  @Test
  void aNonMemberApplicationConnectsWithTheSameMemberList() throws Exception {
    String members = members("n1");
    start("n1", members);
    try (KvClient client = KvClient.builder().endpoints(KvMember.endpoints(members)).build()) {
      client.put("k", "v");
    }
    assertThat(KvMember.endpoints("n1=h1:7001, n2=h2:7002/h2:7999"))
        .containsExactly("h1:7001", "h2:7002");
  }

  @Slow
  @Test
  void membersOfTwoClustersCanRunInOneProcess() throws Exception {
    KvMember orders =
        start(KvMember.builder("n1", members("n1"), directory.resolve("a")).cluster("a"));
    KvMember stock =
        start(KvMember.builder("n1", members("n1"), directory.resolve("b")).cluster("b"));
    orders.client().put("k", "orders");
    stock.client().put("k", "stock");
    assertThat(orders.client().get("k").valueAsString()).isEqualTo("orders");
    orders.close();
    assertThat(stock.client().get("k").valueAsString()).isEqualTo("stock");
  }

  @Slow
  @Test
  void aMemberReportsWhichPeersItWaitsForAndCanBeClosedMeanwhile() throws Exception {
    KvMember alone = start("n1", members("n1", "n2"));
    await().atMost(TIMEOUT).until(() -> alone.status().contains("waits for n2"));
    assertThat(alone.awaitRunning(Duration.ofMillis(1))).isFalse();
    alone.close();
    assertThat(alone.awaitRunning(TIMEOUT)).isFalse();
    assertThat(alone.status()).isEqualTo("closed");
  }

  @Slow
  @Test
  void aNewMemberOnANetworkAlsoWaitsForThePermissionToCreateTheCluster() throws Exception {
    // Nothing connects to a peer port before the cluster exists.
    String onNetwork = "n2=127.0.0.1:" + FreePorts.next() + "/192.0.2.1:7101";
    KvMember member = start("n1", members("n1") + "," + onNetwork);
    await().atMost(TIMEOUT).until(member::status, status -> status.contains("'kv init' has run"));

    Files.createFile(directory.resolve("n1").resolve("init"));

    await().atMost(TIMEOUT).until(member::status, status -> !status.contains("kv init"));
    assertThat(member.status()).contains("waits for n2");
  }

  @Slow
  @Test
  void aMemberRejoinsAndRecoversTheDataAfterLosingItsDataDirectory() throws Exception {
    String members = members("n1", "n2", "n3");
    start("n1", members);
    start("n2", members);
    KvMember third = start("n3", members);
    third.client().put("k", "v");
    third.close();
    Files.move(directory.resolve("n3"), directory.resolve("lost"));

    KvMember back = start("n3", members);
    assertThat(back.awaitRunning(TIMEOUT)).isTrue();
    assertThat(back.client().get("k").valueAsString()).isEqualTo("v");
  }

  @Slow
  @Test
  void aRemovedMemberReportsItsRemovalAndItsClientKeepsWorking() throws Exception {
    String members = members("n1", "n2", "n3");
    BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();
    start("n1", members);
    start("n2", members);
    KvMember third =
        start(KvMember.builder("n3", members, directory.resolve("n3")).onFailure(failures::add));
    third.client().put("k", "v");
    // The write needs only a quorum, and the port of a member that is still starting can be closed.
    for (KvMember member : running) {
      assertThat(member.awaitRunning(TIMEOUT)).isTrue();
    }
    try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      String leader =
          KvMember.endpoints(members).stream()
              .filter(endpoint -> admin.status(endpoint).raft().role().name().equals("LEADER"))
              .findAny()
              .orElseThrow();
      admin.removeMember(leader, "n3");
    }
    // Its Raft server may stop before it learns of the removal. It then finds out at the restart.
    MemberFailure end;
    do {
      end = failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(end).isNotNull();
    } while (!end.isFinal());
    assertThat(end.toString())
        .startsWith("member n3 stopped permanently: ")
        .containsAnyOf("it is no longer a member of its cluster", "Its id is retired");
    assertThat(third.isRunning()).isFalse();
    assertThat(third.client().get("k").valueAsString()).isEqualTo("v");

    third.close();
    KvMember restarted = start("n3", members);
    assertThat(restarted.awaitRunning(TIMEOUT)).isFalse();
    assertThat(restarted.status()).doesNotContain("joining", "not ready");

    // Reuse the id with an empty volume, as a StatefulSet does when it scales up again.
    restarted.close();
    for (boolean autoRejoin : List.of(true, false)) {
      Path empty = directory.resolve("empty-" + autoRejoin);
      try (KvMember reused = start(KvMember.builder("n3", members, empty).autoRejoin(autoRejoin))) {
        assertThat(reused.awaitRunning(TIMEOUT)).isFalse();
        assertThat(reused.status()).contains("n3", "Its id is retired and cannot be reused");
      }
    }
  }

  @Slow
  @Test
  void aMemberKeepsItsDataWhenItsEngineChanges() throws Exception {
    String members = members("n1");
    for (String engine : List.of("RocksDB", "memory")) {
      KvMember.Builder settings = KvMember.builder("n1", members, directory).diskCache(1 << 20);
      try (KvMember member = start(settings.engine(engine))) {
        member.client().append("engines", engine + " ");
        assertThat(member.client().get("engines").valueAsString()).startsWith("RocksDB ");
      }
      try (Stream<Path> files = Files.walk(directory)) {
        assertThat(files.anyMatch(file -> file.endsWith("db"))).isEqualTo(engine.equals("RocksDB"));
      }
    }
  }

  @Slow
  @Test
  void aMemberIgnoresAnotherClusterAtTheAddressOfARemovedMember() throws Exception {
    List<String> all = List.of(members("n1", "n2").split(","));
    String both = String.join(",", all);
    KvMember first = start("n1", all.get(0));
    assertThat(first.awaitRunning(TIMEOUT)).isTrue();
    KvMember ours = start("n2", both);
    assertThat(ours.awaitRunning(TIMEOUT)).isTrue();
    ours.removeMember("n1");
    first.close();
    KvMember theirs = start(KvMember.builder("n1", all.get(0), directory.resolve("other")));
    assertThat(theirs.awaitRunning(TIMEOUT)).isTrue();
    String others = all.get(0) + "," + members("n3");
    assertThat(start("n3", others).awaitRunning(TIMEOUT)).isTrue();

    assertThat(ours.members().members())
        .extracting(ClusterMembers.Member::id)
        .containsExactly("n2");
    assertThat(ours.removeMember("n1").retired()).containsExactly("n1");
    assertThatThrownBy(() -> ours.removeMember("n3")).isInstanceOf(RefusedException.class);
    assertThat(theirs.members().members()).hasSize(2);
    assertThatThrownBy(() -> ours.client().put("k", "v")).hasMessageContaining("two clusters");

    // This instance cannot start, because its directory is in use, so only its client runs.
    String outdated = all.get(0) + "," + members("n2");
    try (KvMember starting = start("n2", outdated)) {
      KvClient client = starting.client().withTimeout(Duration.ofSeconds(1));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.put("k", "v"))
                  .hasMessageContaining("but the member's data has the epoch"));
    }
    assertThat(theirs.client().get("k").found()).isFalse();

    // The data directory identifies the cluster before the server has started.
    ours.close();
    assertThat(start("n2", both).members().retired()).containsExactly("n1");
  }

  @Test
  void invalidStorageSettingsAreRejected() {
    KvMember.Builder settings = KvMember.builder("n1", members("n1"), directory);

    assertThatThrownBy(() -> settings.engine("disk"))
        .hasMessage("engine must be memory or rocksdb, got 'disk'");
    assertThatThrownBy(() -> settings.watchHistory(1024))
        .hasMessage("watch-history must be at least 4MiB, got 1024 bytes");
    assertThatThrownBy(() -> settings.diskCache(1024))
        .hasMessage("disk-cache must be at least 1MiB, got 1024 bytes");
  }

  @Test
  void invalidSettingsFailImmediatelyAtStart() throws IOException {
    assertThatThrownBy(() -> start("n4", members("n1", "n2")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("n4");
    assertThatThrownBy(() -> start("n1", "n1=0.0.0.0:" + FreePorts.next()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("without TLS");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() ->
              start(
                  "n1", "n1=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + taken.getLocalPort()))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("can't listen");
    }
  }

  private KvMember start(String id, String members) throws IOException {
    return start(KvMember.builder(id, members, directory.resolve(id)));
  }

  private KvMember start(KvMember.Builder settings) throws IOException {
    KvMember member = settings.client(KvClient.builder().timeout(TIMEOUT)).start();
    running.add(member);
    return member;
  }

  static String members(String... ids) {
    return Stream.of(ids)
        .map(id -> id + "=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next())
        .collect(Collectors.joining(","));
  }
}
