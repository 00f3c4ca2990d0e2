package io.ratiskv.service.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.service.monitor.Answer;
import io.ratiskv.service.monitor.Json;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Renders the status page in a headless Chromium, and is skipped without one. */
@Slow
class StatusPageTest {
  private static final List<Path> BROWSERS =
      List.of(Path.of("/usr/bin/chromium"), Path.of("/usr/bin/chromium-browser"));
  private static Path browser = Path.of("");

  private final AtomicInteger asked = new AtomicInteger();
  private String keys = "{\"entries\":[]}";

  @TempDir private Path directory;

  @BeforeAll
  static void find() {
    Optional<Path> found = BROWSERS.stream().filter(Files::isExecutable).findFirst();
    assumeTrue(
        found.isPresent() || "true".equals(System.getenv("CI")),
        "skipped: no Chromium in " + BROWSERS);
    browser = found.get();
  }

  @Test
  void thePageShowsRolesLagThroughputAndEqualDigests() throws Exception {
    String page =
        render(
            () -> {
              int time = asked.incrementAndGet();
              return cluster(
                  leader(time).setCommitIndex(1_000_700).build(),
                  follower("n2", 1_000_500).setDigest(0xabcL).build(),
                  null);
            });

    assertThat(text(page, "cluster")).isEqualTo("Cluster shop <1>");
    assertThat(text(page, "words"))
        .isEqualTo(
            "n1 is the leader; 2 of 3 servers respond; digests agree, last compared at index 77.");
    assertThat(page).contains("role=\"status\" class=\"warn\"").doesNotContain("<td class=\"bad\"");
    assertThat(text(page, "writes")).as("500 in half a second").isEqualTo("1,000");
    assertThat(text(page, "reads")).isEqualTo("0");
    assertThat(text(page, "rates-top")).isEqualTo("2,000/s");
    assertThat(text(page, "times-top")).isEqualTo("1.5 ms");
    assertThat(text(page, "sessions")).isEqualTo("12");
    assertThat(text(page, "bytes")).isEqualTo("5.0 MiB");
    assertThat(text(page, "limit")).isEqualTo("25 % of 20.0 MiB");
    assertThat(text(page, "product")).isEqualTo("Ratis KV 1.2.3");
    assertThat(text(page, "version")).isEqualTo("1,234,567");
    assertThat(page)
        .contains("<td class=\"word leader\">leader</td>", "<td class=\"word\">follower</td>")
        .contains("<td>200</td>")
        .contains("<code>0000000000000abc @ 77</code>")
        .contains("does not respond</td>");
  }

  @Test
  void thePageRendersKeysAsTextAndNeverAsHtml() throws Exception {
    Json hostile = new Json().put("key", "<img src=x onerror=alert(1)>").put("version", 17);
    Json binary = new Json().put("key", new byte[] {0, -1}).put("version", 18);
    keys = new Json().put("entries", List.of(hostile, binary)).toString();
    String page = render(() -> cluster(leader(1).build()));

    assertThat(page)
        .contains("<code>&lt;img src=x onerror=alert(1)&gt;</code><span>version 17</span>")
        .contains("<code>bytes 00 ff</code><span>version 18</span>")
        .doesNotContain("<img");
  }

  @Test
  void thePageShowsWhereDigestsDiffer() throws Exception {
    String page =
        render(
            () ->
                cluster(
                    leader(1).build(),
                    follower("n2", 5).setDigest(0xdefL).build(),
                    follower("n3", 5).build()));

    assertThat(text(page, "words")).startsWith("DIGESTS DIFFER: n2 and n1 at index 77");
    assertThat(page).contains("role=\"status\" class=\"bad\"");
  }

  @Test
  void thePageShowsThatThereIsNoLeaderAndWhy() throws Exception {
    ServerStatus alone =
        follower("n2", 5).clearLeader().setReadiness("knows no leader, and can't reach n1").build();
    String page = render(() -> cluster(null, alone, null));

    assertThat(text(page, "words"))
        .isEqualTo(
            "No leader with a quorum; 1 of 3 servers respond."
                + " n2 knows no leader, and can't reach n1.");
  }

  private static ServerStatus.Builder leader(int time) {
    return follower("n1", 1_000_700)
        .setRole(ServerStatus.Role.LEADER)
        .setOperations(500L * time)
        .addAllRecentWrites(List.of(10L, 2000L))
        .addAllRecentWriteMicros(List.of(1500L, 700L))
        .setUptimeMillis(500L * time);
  }

  private static ServerStatus.Builder follower(String id, long applied) {
    return ServerStatus.newBuilder()
        .setCluster("shop <1>")
        .setServer(id)
        .setRole(ServerStatus.Role.FOLLOWER)
        .setLeader("n1")
        .setTerm(3)
        .setAppliedIndex(applied)
        .setSnapshotIndex(-1)
        .setSessions(12)
        .setDataBytes(5 << 20)
        .setDataBytesLimit(20 << 20)
        .setVersion(1_234_567)
        .setDigest(0xabcL)
        .setDigestIndex(77);
  }

  private static String cluster(ServerStatus... statuses) {
    List<Json> servers = new ArrayList<>();
    for (int i = 0; i < statuses.length; i++) {
      Json server = new Json().put("server", "n" + (i + 1)).put("endpoint", "h" + i + ":7001");
      servers.add(
          statuses[i] == null
              ? server.put("error", "does not respond")
              : server.put("status", StatusJson.of(statuses[i])));
    }
    return new Json()
        .put("cluster", "shop <1>")
        .put("release", "1.2.3")
        .put("server", "n1")
        .put("servers", servers)
        .toString();
  }

  /** Returns the page after five seconds of virtual time. */
  private String render(Supplier<String> cluster) throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    serve(server, "/", () -> io.ratiskv.service.http.HttpServer.HTML);
    serve(server, "/cluster", () -> Answer.json(cluster.get()));
    serve(server, "/kv/", () -> Answer.json(keys));
    server.start();
    try {
      return dump("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    } finally {
      server.stop(0);
    }
  }

  private static void serve(HttpServer server, String path, Supplier<Answer> answers) {
    server.createContext(
        path,
        exchange -> {
          Answer answer = answers.get();
          answer
              .headers()
              .forEach(
                  header -> exchange.getResponseHeaders().set(header.getKey(), header.getValue()));
          exchange.sendResponseHeaders(answer.status(), answer.body().length);
          exchange.getResponseBody().write(answer.body());
          exchange.close();
        });
  }

  private String dump(String address) throws IOException, InterruptedException {
    Path out = directory.resolve("page.html");
    Process process =
        new ProcessBuilder(
                browser.toString(),
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--user-data-dir=" + directory.resolve("profile"),
                "--virtual-time-budget=5000",
                "--dump-dom",
                address)
            .redirectOutput(out.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).as("Chromium is done in time").isTrue();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    return Files.readString(out, StandardCharsets.UTF_8);
  }

  private static String text(String page, String id) {
    int begin = page.indexOf('>', page.indexOf("id=\"" + id + "\"")) + 1;
    return page.substring(begin, page.indexOf('<', begin))
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
  }
}
