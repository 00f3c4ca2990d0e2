package io.ratiskv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tls;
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

/** Members as an application has them. */
class KvMemberTest {
  private static final Duration AMPLE = Duration.ofSeconds(60);

  @TempDir Path folder;

  private final List<KvMember> running = new ArrayList<>();

  @AfterEach
  void close() {
    running.forEach(KvMember::close);
  }

  @Test
  void threeMembersFormAClusterWhichGoesOnWithoutOneAndWithItAgain() throws Exception {
    String members = members("n1", "n2", "n3");
    KvMember first = start("n1", members);
    KvMember second = start("n2", members);
    KvMember third = start("n3", members);
    // At once: the client waits for the cluster.
    first.client().put("greeting", "hello");
    assertThat(second.client().get("greeting").valueAsString()).isEqualTo("hello");

    third.close();
    assertThat(third.isRunning()).isFalse();
    first.client().put("greeting", "hello again");

    assertThat(start("n3", members).awaitRunning(AMPLE)).isTrue();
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

    // This one starts before there is a leader to ask.
    KvMember second = start("n2", three);
    await().atMost(AMPLE).until(() -> second.status().contains("n1"));
    KvMember first = start("n1", three);
    assertThat(second.awaitRunning(AMPLE)).isTrue();
    await()
        .atMost(AMPLE)
        .until(first::status, status -> status.contains("n3 (copies of the data: 2)"));

    KvMember third = start("n3", three);
    KvMember fourth = start("n4", String.join(",", all));
    KvMember fifth = start("n5", String.join(",", all));
    for (KvMember member : List.of(third, fourth, fifth)) {
      assertThat(member.awaitRunning(AMPLE)).as(member::status).isTrue();
    }
    assertThat(fifth.members().members()).hasSize(5);
    // The leader has metrics for each follower, and Spring Boot's library wants each name once.
    for (KvMember member : List.of(first, second, third, fourth, fifth)) {
      assertThat(member.metrics().collect())
          .extracting(metric -> metric.getMetadata().getName())
          .doesNotHaveDuplicates();
    }

    first.removeMember("n1");
    assertThat(fifth.removeMember("n2").members())
        .extracting(ClusterMembers.Member::id)
        .containsExactly("n3", "n4", "n5");
    await().atMost(AMPLE).until(() -> !first.isRunning() && !second.isRunning());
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
        .atMost(AMPLE)
        .untilAsserted(() -> assertThat(Metrics.text(registry)).contains("\nratiskv_ready 1"));
    assertThat(Metrics.text(registry))
        .contains("ratiskv_data_bytes_limit", "ratis_log_worker_sync_seconds_bucket")
        .doesNotContain("jvm_");

    second.close();
    await().atMost(AMPLE).until(() -> !first.isRunning() && first.status().startsWith("not ready"));
    first.close();
    assertThat(Metrics.text(registry)).contains("ratiskv_ready 0");
  }

  @Slow
  @Test
  void closingOnAnInterruptedThreadFreesThePortsAndTheDefaultLimitIsATwelfthOfTheHeap()
      throws Exception {
    String http = "127.0.0.1:" + FreePorts.next();
    KvMember.Builder settings = KvMember.builder("n1", members("n1"), folder).http(http);
    KvMember member = start(settings);
    assertThat(member.awaitRunning(AMPLE)).isTrue();
    Thread.currentThread().interrupt();
    member.close();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(member.status()).isEqualTo("closed");

    assertThat(start(settings).awaitRunning(AMPLE)).isTrue();
    try (InputStream status = URI.create("http://" + http + "/status").toURL().openStream()) {
      assertThat(new String(status.readAllBytes(), UTF_8))
          .contains("\"dataBytesLimit\":" + Runtime.getRuntime().maxMemory() / 12);
    }
  }

  @Slow
  @Test
  void anApplicationThatIsNoMemberConnectsWithTheSameList() throws Exception {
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
  void membersOfTwoClustersLiveInOneProcess() throws Exception {
    KvMember orders =
        start(KvMember.builder("n1", members("n1"), folder.resolve("a")).cluster("a"));
    KvMember stock = start(KvMember.builder("n1", members("n1"), folder.resolve("b")).cluster("b"));
    orders.client().put("k", "orders");
    stock.client().put("k", "stock");
    assertThat(orders.client().get("k").valueAsString()).isEqualTo("orders");
    orders.close();
    assertThat(stock.client().get("k").valueAsString()).isEqualTo("stock");
  }

  @Slow
  @Test
  void aMemberSaysWhomItWaitsForAndCanBeClosedMeanwhile() throws Exception {
    KvMember alone = start("n1", members("n1", "n2"));
    await().atMost(AMPLE).until(() -> alone.status().contains("waits for n2"));
    assertThat(alone.awaitRunning(Duration.ofMillis(1))).isFalse();
    alone.close();
    assertThat(alone.awaitRunning(AMPLE)).isFalse();
    assertThat(alone.status()).isEqualTo("closed");
  }

  @Slow
  @Test
  void aMemberWhoseFolderWasLostComesBackWithTheData() throws Exception {
    String members = members("n1", "n2", "n3");
    start("n1", members);
    start("n2", members);
    KvMember third = start("n3", members);
    third.client().put("k", "v");
    third.close();
    Files.move(folder.resolve("n3"), folder.resolve("lost"));

    KvMember back = start("n3", members);
    assertThat(back.awaitRunning(AMPLE)).isTrue();
    assertThat(back.client().get("k").valueAsString()).isEqualTo("v");
  }

  @Slow
  @Test
  void aMemberThatWasRemovedSaysSoAndItsClientGoesOn() throws Exception {
    String members = members("n1", "n2", "n3");
    BlockingQueue<MemberFailure> failures = new LinkedBlockingQueue<>();
    start("n1", members);
    start("n2", members);
    KvMember third =
        start(KvMember.builder("n3", members, folder.resolve("n3")).onFailure(failures::add));
    third.client().put("k", "v");
    try (KvAdmin admin = KvAdmin.withTimeout(AMPLE)) {
      String leader =
          KvMember.endpoints(members).stream()
              .filter(endpoint -> admin.status(endpoint).raft().role().name().equals("LEADER"))
              .findAny()
              .orElseThrow();
      admin.removeMember(leader, "n3");
    }
    // Its Raft may end before it has heard of the change. Then it learns at the next start.
    MemberFailure end;
    do {
      end = failures.poll(AMPLE.toSeconds(), TimeUnit.SECONDS);
      assertThat(end).isNotNull();
    } while (!end.isFinal());
    assertThat(end.toString())
        .startsWith("member n3 stopped permanently: ")
        .containsAnyOf("it is no longer a member of its cluster", "Its id is retired");
    assertThat(third.isRunning()).isFalse();
    assertThat(third.client().get("k").valueAsString()).isEqualTo("v");

    third.close();
    KvMember restarted = start("n3", members);
    assertThat(restarted.awaitRunning(AMPLE)).isFalse();
    assertThat(restarted.status()).doesNotContain("joining", "not ready");

    // As a StatefulSet that grows again does, with a new volume.
    restarted.close();
    for (boolean autoRejoin : List.of(true, false)) {
      Path empty = folder.resolve("empty-" + autoRejoin);
      try (KvMember reused = start(KvMember.builder("n3", members, empty).autoRejoin(autoRejoin))) {
        assertThat(reused.awaitRunning(AMPLE)).isFalse();
        assertThat(reused.status()).contains("n3", "Its id is retired and cannot be reused");
      }
    }
  }

  @Slow
  @Test
  void withTlsAMemberAndItsClientUseOneCertificate() throws Exception {
    Path ca = folder.resolve("ca.crt");
    Path certificate = folder.resolve("n1.crt");
    Path key = folder.resolve("n1.key");
    Authority authority = Authority.create("ours");
    authority.own().write(ca, folder.resolve("ca.key"));
    authority
        .certify("n1", "ratiskv:peer/n1", List.of("127.0.0.1"), Duration.ofHours(1))
        .write(certificate, key);
    KvMember member =
        start(
            KvMember.builder("n1", members("n1"), folder.resolve("n1"))
                .tls(Tls.trusting(ca).with(certificate, key)));
    member.client().put("k", "v");
    assertThat(member.client().get("k").valueAsString()).isEqualTo("v");
  }

  @Test
  void whatIsWrongIsSaidAtOnce() throws IOException {
    assertThatThrownBy(() -> start("n4", members("n1", "n2")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("n4");
    assertThatThrownBy(() -> start("n1", "n1=0.0.0.0:" + FreePorts.next()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("without TLS");
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(
              () ->
                  start(
                      "n1",
                      "n1=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + taken.getLocalPort()))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("can't listen");
    }
  }

  private KvMember start(String id, String members) throws IOException {
    return start(KvMember.builder(id, members, folder.resolve(id)));
  }

  private KvMember start(KvMember.Builder settings) throws IOException {
    KvMember member = settings.client(KvClient.builder().timeout(AMPLE)).start();
    running.add(member);
    return member;
  }

  static String members(String... ids) {
    return Stream.of(ids)
        .map(id -> id + "=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next())
        .collect(Collectors.joining(","));
  }
}
