package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.monitor.ServerRelease;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP monitoring endpoints of a three-server cluster in this JVM. */
@Slow
class HttpTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern METRIC =
      Pattern.compile("\\b(?:ratiskv|ratis|jvm|process)_[a-z_]+[a-z]\\b");

  private final List<Integer> ports = FreePorts.next(9);
  private final List<Member> members =
      IntStream.range(0, 3)
          .mapToObj(i -> new Member("n" + i, at(ports.get(i)), at(ports.get(3 + i))))
          .toList();
  private final List<KvServer> servers = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();

  @TempDir private Path directory;

  @AfterEach
  void stop() throws IOException {
    for (KvServer server : servers) {
      server.close();
    }
  }

  @Test
  void serversReportTheirStateOverHttpFromStartupToQuorumLoss() throws Exception {
    CompletableFuture<KvServer> first =
        CompletableFuture.supplyAsync(() -> start(0), Thread.ofPlatform()::start);
    await().atMost(TIMEOUT).until(() -> status(0, "/livez") == 200);
    assertThat(get(0, "/readyz").statusCode()).as("waits for the others").isEqualTo(503);
    await()
        .atMost(TIMEOUT)
        .until(() -> get(0, "/readyz").body().contains("waits for n1 (Connection refused"));
    assertThat(get(0, "/metrics").statusCode()).isEqualTo(503);

    CompletableFuture<KvServer> second =
        CompletableFuture.supplyAsync(() -> start(1), Thread.ofPlatform()::start);
    servers.add(start(2));
    servers.add(first.get());
    servers.add(second.get());
    for (int i = 0; i < 3; i++) {
      int server = i;
      await().atMost(TIMEOUT).until(() -> status(server, "/readyz") == 200);
    }
    writeAndRead();
    assertMetricsCountTheRequests();
    assertMetricsShowABackup();
    assertStatusPageShowsTheCluster();
    assertDashboardAndAlertsUseExistingMetrics();

    // Stop two servers, so that n0 loses its quorum.
    servers.remove(2).close();
    servers.remove(0).close();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(get(0, "/readyz").body())
                .startsWith("knows no leader, and can't reach n1 at 127.0.0.1:")
                .contains("(Connection refused", ", n2 at "));
    assertThat(get(0, "/readyz").statusCode()).isEqualTo(503);
    assertThat(get(0, "/livez").statusCode()).isEqualTo(200);
    assertThat(get(0, "/metrics").body()).contains("ratiskv_ready 0.0\n");
  }

  private void writeAndRead() {
    try (KvClient kv =
        KvClient.builder()
            .endpoints(members.stream().map(m -> m.client().toString()).toArray(String[]::new))
            .build()) {
      for (int i = 0; i < 10; i++) {
        kv.put("k" + i, "v");
      }
      kv.append("k1", "w");
      assertThat(kv.get("k1").valueAsString()).isEqualTo("vw");
    }
  }

  private void assertMetricsCountTheRequests() throws Exception {
    await().atMost(TIMEOUT).untilAsserted(this::assertLeaderAndFollowerMetrics);
    // Check all servers: leadership may have moved since the requests were served.
    assertThat(IntStream.range(0, 3).mapToObj(i -> body(i, "/metrics")))
        .anySatisfy(metrics ->
            assertThat(metrics)
                .contains(
                    "ratiskv_requests_total{kind=\"batch\",outcome=\"done\"} 11.0\n",
                    "ratiskv_request_seconds_count{kind=\"batch\"} 11\n",
                    "ratiskv_read_keys_total 1.0\n"));
  }

  private void assertLeaderAndFollowerMetrics() {
    int leader =
        IntStream.range(0, 3)
            .filter(i -> body(i, "/status").contains("\"role\":\"leader\""))
            .findFirst()
            .orElseThrow(() -> new AssertionError("no leader"));
    assertThat(body(leader, "/status"))
        .contains("\"server\":\"n" + leader + "\"", "\"ready\":true", "\"operations\":11");
    assertThat(body(leader, "/metrics"))
        .contains(
            "ratiskv_server_info{cluster=\"test\",server=\"n" + leader + "\"} 1\n",
            "ratiskv_role{role=\"leader\"} 1.0\n",
            "ratiskv_operations_total{kind=\"put\",outcome=\"applied\"} 10.0\n",
            "ratiskv_operations_total{kind=\"append\",outcome=\"applied\"} 1.0\n",
            "ratiskv_build_info{release=\"" + ServerRelease.NAME + "\"} 1\n",
            "ratiskv_store_full 0.0\n",
            "ratiskv_pending_requests 0.0\n",
            "ratiskv_entries_in_flight_limit 32.0\n",
            "ratiskv_certificate_expires_timestamp_seconds{port=\"clients\"} +Inf\n",
            "ratiskv_keys 10.0\n")
        // Ratis's own metric for log sync time.
        .containsPattern("ratis_log_worker_sync_seconds_count [1-9]")
        .containsPattern("ratis_log_appender_follower_match_index\\{peer=\"n\\d\"} \\d+");
    int follower = (leader + 1) % 3;
    assertThat(body(follower, "/metrics"))
        .contains(
            "ratiskv_operations_total{kind=\"put\",outcome=\"applied\"} 10.0\n",
            "ratiskv_lag_entries 0.0\n");
  }

  private void assertMetricsShowABackup() {
    String never = "ratiskv_backup_last_timestamp_seconds 0.0\n";
    assertThat(List.of(0, 1, 2)).allMatch(i -> body(i, "/metrics").contains(never));
    assertThat(Run.kv("backup", "-", "--endpoints", members.get(0).client().toString()).exitCode())
        .isZero();
    assertThat(List.of(0, 1, 2)).anyMatch(i -> !body(i, "/metrics").contains(never));
  }

  private void assertStatusPageShowsTheCluster() {
    assertThat(body(0, "/"))
        .startsWith("<!DOCTYPE html>")
        .as("nothing from elsewhere")
        .doesNotContain("src=", "@import", "http");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(body(1, "/cluster"))
                .contains(
                    "\"server\":\"n1\",\"servers\":[{\"server\":\"n0\"", "\"role\":\"leader\"")
                .doesNotContain("does not respond"));
  }

  private void assertDashboardAndAlertsUseExistingMetrics() throws IOException {
    // Micrometer's names for two JVM metrics, which the dashboard uses for embedded members.
    Set<String> exported =
        new TreeSet<>(Set.of("jvm_gc_pause_seconds", "process_cpu_time_ns_total"));
    for (int i = 0; i < 3; i++) {
      body(i, "/metrics")
          .lines()
          .filter(line -> line.startsWith("# TYPE "))
          .forEach(line -> exported.add(line.split(" ", -1)[2]));
    }
    for (String file :
        List.of(
            "monitoring/grafana-dashboard.json",
            "monitoring/alerts.yml",
            "../docs/monitoring.md")) {
      Set<String> asked =
          METRIC
              .matcher(Files.readString(Path.of("..").resolve(file)))
              .results()
              .map(found -> found.group().replaceAll("_(bucket|count|sum)$", ""))
              .collect(Collectors.toCollection(TreeSet::new));
      assertThat(asked).as(file).hasSizeGreaterThan(10);
      assertThat(exported).as("metrics that %s names", file).containsAll(asked);
    }
  }

  private KvServer start(int number) {
    Member self = members.get(number);
    try {
      return KvServer.start(
          ServerConfig.builder("test", self.id(), members, directory.resolve(self.id()))
              .http(at(ports.get(6 + number)))
              .build(),
          (reason, message, cause) -> {
            throw new AssertionError(message, cause);
          });
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private int status(int server, String path) throws InterruptedException {
    try {
      return get(server, path).statusCode();
    } catch (IOException e) {
      return -1;
    }
  }

  private String body(int server, String path) {
    try {
      return get(server, path).body();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private HttpResponse<String> get(int server, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://" + at(ports.get(6 + server)) + path);
    return http.send(
        HttpRequest.newBuilder(uri).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static Member.Endpoint at(int port) {
    return new Member.Endpoint("127.0.0.1", port);
  }
}
