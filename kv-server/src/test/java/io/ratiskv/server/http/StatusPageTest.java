package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Renders the status page in a headless Chromium, and is skipped without one. */
@Slow
class StatusPageTest {
  private static Browser browser;

  private final AtomicInteger asked = new AtomicInteger();
  private volatile String keys = "{\"entries\":[]}";
  private volatile Supplier<String> responses;
  private volatile boolean hangs;
  private HttpServer server;

  @BeforeAll
  static void startBrowser(@TempDir Path profile) throws IOException {
    browser = new Browser(profile);
  }

  @AfterAll
  static void stopBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @AfterEach
  void stopServer() {
    if (server != null) {
      server.stop(0);
    }
  }

  @Test
  void thePageShowsRolesLagThroughputAndEqualDigests() throws Exception {
    String page =
        render(() -> {
          int time = asked.incrementAndGet();
          return cluster(
              leader(time).setCommitIndex(1_000_700).build(),
              follower("n2", 1_000_500).setDigest(0xabcL).build(),
              null);
        });

    assertThat(browser.text("cluster")).isEqualTo("Cluster shop <1>");
    assertThat(browser.text("words"))
        .isEqualTo(
            "n1 is the leader; 2 of 3 servers respond; digests agree, last compared at index 77.");
    assertThat(page).contains("role=\"status\" class=\"warn\"").doesNotContain("<td class=\"bad\"");
    // 500 in half a second.
    browser.awaitText("writes", "1,000");
    assertThat(browser.text("reads")).isEqualTo("0");
    assertThat(browser.text("rates-top")).isEqualTo("2,000/s");
    assertThat(browser.text("times-top")).isEqualTo("1.5 ms");
    assertThat(browser.text("sessions")).isEqualTo("12");
    assertThat(browser.text("bytes")).isEqualTo("5.0 MiB");
    assertThat(browser.text("limit")).isEqualTo("25 % of 20.0 MiB");
    assertThat(browser.text("product")).isEqualTo("Ratis KV 1.2.3");
    assertThat(browser.text("version")).isEqualTo("1,234,567");
    assertThat(page)
        .contains(
            "<td class=\"word leader\">leader<small>3</small></td>",
            "<td class=\"word\">follower<small>3</small></td>")
        .contains(">200</td>", ">1.2.3<small>")
        .contains("<code>0000000000000abc</code><small>77</small>")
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
        render(() ->
            cluster(
                leader(1).build(),
                follower("n2", 5).setDigest(0xdefL).build(),
                follower("n3", 5).build()));

    assertThat(browser.text("words")).startsWith("DIGESTS DIFFER: n2 and n1 at index 77");
    assertThat(page).contains("role=\"status\" class=\"bad\"");
  }

  @Test
  void busyServersShowTheDigestThatWasComparedInsteadOfTheirLatest() throws Exception {
    render(() -> cluster(leader(1).build(), follower("n2", 5).build(), null));

    responses =
        () ->
            cluster(
                leader(2).setDigestIndex(90).setDigest(0x111L).build(),
                follower("n2", 5).setDigestIndex(89).setDigest(0x222L).build(),
                follower("n3", 5).setDigestIndex(88).setDigest(0x333L).build());

    browser.awaitText("servers", "not compared");
    assertThat(browser.text("words")).contains("digests agree, last compared at index 77");
    assertThat(
            browser.evaluate("[...place('servers').rows].map(r => r.lastChild.textContent) + ''"))
        .isEqualTo("0000000000000abc77,0000000000000abc77,not compared");
  }

  @Test
  void thePageShowsThatThereIsNoLeaderAndWhy() throws Exception {
    ServerStatus alone =
        follower("n2", 5).clearLeader().setReadiness("knows no leader, and can't reach n1").build();
    render(() -> cluster(null, alone, null));

    assertThat(browser.text("words"))
        .isEqualTo(
            "No leader with a quorum; 1 of 3 servers respond."
                + " n2 knows no leader, and can't reach n1.");
  }

  @Test
  void aServerThatHangsTurnsThePageRedUntilItRespondsAgain() throws Exception {
    render(() -> cluster(leader(1).build()));
    awaitVerdict("good", "n1 is the leader");
    browser.evaluate("AbortSignal.timeout = AbortSignal.timeout.bind(AbortSignal, 1000)");

    hangs = true;
    awaitVerdict("bad", "This server is not responding");
    assertThat(browser.evaluate("document.title")).contains("(!)");

    hangs = false;
    awaitVerdict("good", "n1 is the leader");
  }

  @Test
  void aFullStoreOrDiskIsNeverGreen() throws Exception {
    String leads = "n1 is the leader; 1 of 1 servers respond. ";
    render(() -> cluster(leader(1).setDataBytes(17 << 20).build()));
    awaitVerdict("warn", leads + "The store is almost full");
    responses = () -> cluster(leader(1).setStoreFull(true).build());
    awaitVerdict("bad", leads + "The store is full");
    responses = () -> cluster(leader(1).setDiskLow(true).build());
    awaitVerdict("bad", leads + "n1 has a nearly full disk");
  }

  @Test
  void thePageShowsTheBackupsLagAndItsGapAndCountsTheLogAsUsedDiskSpace() throws Exception {
    String backup = "n1 is the leader; 1 of 1 servers respond. The continuous backup is ";
    ServerStatus current =
        leader(1)
            .setEngine("memory")
            .setDiskBytes(1 << 20)
            .setLogBytes(32 << 20)
            .setBackupRequestAgeMillis(1)
            .setBackupLagMillis(2000)
            .build();
    assertThat(render(() -> cluster(current))).contains("33.0 MiB");
    awaitVerdict("good", backup + "2 s behind.");
    responses = () -> cluster(current.toBuilder().setBackupGapAgeMillis(9000).build());
    awaitVerdict("warn", backup + "2 s behind; it found a gap 9 s ago.");
  }

  @Test
  void digestsFromBeforeAResetRaiseNoAlarmButTwoEpochsAtOnceDo() throws Exception {
    render(() -> cluster(leader(5).build()));

    responses = () -> cluster(leader(6).setEpoch(2).setDigest(0xdefL).build());
    browser.awaitText("servers", "0000def");
    awaitVerdict("good", "n1 is the leader");

    // A copy of the data directory has the same epoch.
    responses = () -> cluster(leader(1).setEpoch(2).setDigest(0xfedL).build());
    browser.awaitText("servers", "0000fed");
    awaitVerdict("good", "n1 is the leader");

    responses = () -> cluster(leader(2).setEpoch(2).build(), follower("n2", 5).build());
    awaitVerdict("bad", "EPOCHS DIFFER: n1 has 2, n2 has 1");
  }

  @Test
  void theTableFits1280PixelsWithLongNamesAndLargeNumbers() throws Exception {
    long large = 88_888_888_888L;
    ServerStatus busy =
        leader(1)
            .setRelease("10.10.0-SNAPSHOT")
            .setEngine("rocksdb")
            .setCommitIndex(large)
            .setAppliedIndex(large)
            .setSnapshotIndex(large)
            .setDigestIndex(large)
            .setDuplicates(88_888_888)
            .setDiskBytes(large)
            .setDiskFreeBytes(large)
            .setWriteStallMillis(88_888_888)
            .build();
    render(() -> cluster(busy, follower("n2", 5).build(), null));

    assertThat(browser.evaluate("innerWidth")).isEqualTo("1280");
    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('html, section')].some(box => box.scrollWidth > box.clientWidth)"))
        .isEqualTo("false");
  }

  @Test
  void theLatencyChartHasAGapWhereNoRespondingServerHasMeasuredOne() throws Exception {
    List<Long> micros = List.of(0L, 0L, 1000L, 0L, 1000L, 1000L);
    render(() ->
        cluster(
            leader(1).clearRecentWriteMicros().addAllRecentWriteMicros(micros).build(),
            follower("n2", 5).addAllRecentWriteMicros(List.of(0L, 0L, 0L)).build(),
            null));

    assertThat(browser.evaluate("place('times').getAttribute('d')"))
        .isEqualTo("M146,2.0h0M148,2.0h0L149,2.0");
  }

  private static void awaitVerdict(String style, String start) {
    browser.awaitValue(
        "place('words').className + ': ' + place('words').textContent", style + ": " + start);
  }

  private static ServerStatus.Builder leader(int time) {
    return follower("n1", 1_000_700)
        .setRole(ServerStatus.Role.LEADER)
        .setRelease("1.2.3")
        .setReady(true)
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
        .setEpoch(1)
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
      Json server =
          new Json()
              .put("server", "n" + (i + 1))
              .put("endpoint", "kv-" + i + ".ratis-kv.production.svc.cluster.local:7001");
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

  /** Returns the page once it shows a status and the keys. */
  private String render(Supplier<String> cluster) throws IOException {
    responses = cluster;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    serve("/", () -> io.ratiskv.server.http.HttpServer.HTML);
    serve("/cluster", () -> Answer.json(responses.get()));
    serve("/kv/", () -> Answer.json(keys));
    server.start();
    browser.open(server.getAddress().getPort());
    browser.awaitText("seen", "n1");
    browser.awaitValue(
        "(place('found').textContent + place('note').textContent).length > 0", "true");
    // Poll faster from now on.
    browser.evaluate("setTimeout = (real => task => real(task, 100))(setTimeout)");
    return browser.evaluate("document.querySelector('main').outerHTML");
  }

  private void serve(String path, Supplier<Answer> answers) {
    server.createContext(
        path,
        exchange -> {
          if (hangs) {
            return;
          }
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
}
