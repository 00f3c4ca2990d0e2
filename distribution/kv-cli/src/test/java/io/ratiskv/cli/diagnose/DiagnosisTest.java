package io.ratiskv.cli.diagnose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.Run;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.TestCluster;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Follows the steps of "Finding the culprit" in docs/troubleshooting.md. */
@Slow
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DiagnosisTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final String ADDRESS = "127\\.0\\.0\\.1:\\d+";

  private TestCluster cluster;

  String engine() {
    return "memory";
  }

  @BeforeAll
  void start() {
    cluster = TestCluster.start(engine());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void duLeadsToTheTenantThatFillsTheStore() {
    try (KvClient kv = client("loader")) {
      kv.put("shop/acme#1", "secret");
      kv.put("shop/zeta#1", new byte[2037]);
      kv.put("shop/zeta#2", new byte[1013]);
      kv.put("shop/\033[2J", "x");
      cluster.snapshotNow();

      assertThat(kv("du", "--limit", "1")).contains("  4  shop/\n");
      assertThat(kv("du", "shop/"))
          .isEqualTo(
              """
                 SIZE  KEYS  PREFIX
              3.2 KiB     2  shop/zeta#
                117 B     1  shop/acme#
                110 B     1  shop/\\x1b[2J
              3.4 KiB     4  (total)
              """);
      assertThat(kv("du", "shop/", "--limit", "1"))
          .contains("227 B     2  (2 more not shown; see --limit)");
      assertThat(kv("du", "sh", "--depth", "2", "--limit", "1", "--json"))
          .isEqualTo(
              """
              {"keys":4,"bytes":3099,"dataBytes":3499,"rows":[{"prefix":"shop/zeta#","keys":2,"bytes":3072,"dataBytes":3272}],"omitted":2}
              """);
    }
  }

  @Test
  void duRanksAndTotalsByWhatTheDataLimitCounts() {
    try (KvClient kv = client("loader");
        KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      kv.put("mixed/docs/1", new byte[200]);
      kv.put("mixed/seen/1", "1", Expiry.after(Duration.ofHours(1)));
      kv.put("mixed/seen/2", "1", kv.lease(TIMEOUT));

      assertThat(kv("du", "mixed/", "--limit", "1")).contains("470 B     2  mixed/seen/");
      eventually(() ->
          assertThat(kv("du", "--json"))
              .contains("\"dataBytes\":" + admin.status(follower()).data().size() + ",\"rows\""));
    }
  }

  @Test
  void topNamesTheClientsThatCountARangeAlsoInAView() {
    try (KvClient counter = client("counter");
        KvClient viewer = client("viewer")) {
      // On a busy machine, a whole sample can pass without a request.
      eventually(() -> {
        counter.put("counted/1", "v");
        var top =
            CompletableFuture.supplyAsync(
                () -> kv("top", "--time", "1s"), Thread.ofPlatform()::start);
        while (!top.isDone()) {
          var _ = counter.count(KeyRange.prefix("counted/"));
          viewer.read(view -> view.count(KeyRange.prefix("counted/")));
        }
        String some = " +[1-9][\\d,]*\n";

        assertThat(top.join())
            .containsPattern("FAILED  CLIENT +COUNTED\n")
            .containsPattern("counter  " + ADDRESS + "  session \\d+" + some)
            .containsPattern("viewer  " + ADDRESS + some)
            .containsPattern("counted/" + some);
      });
    }
  }

  @Test
  void equalClientsShareARowOfTheTableButNotOfTheJson() {
    try (KvClient first = client("twin");
        KvClient second = client("twin")) {
      eventually(() -> {
        first.put("twin", "1");
        second.put("twin", "2");

        List<String> sessions =
            Pattern.compile("\"twin\"[^}]*\"session\":(\\d+)")
                .matcher(kv("clients", "--json"))
                .results()
                .map(found -> found.group(1))
                .toList();
        assertThat(sessions).hasSize(2).doesNotHaveDuplicates();
        // Clients of the same age have no fixed order.
        String both = "(%1$s,%2$s|%2$s,%1$s)".formatted(sessions.get(0), sessions.get(1));
        assertThat(kv("clients")).containsPattern("twin +127\\.0\\.0\\.1 .* 2  " + both + "\n");
      });
    }
  }

  @Test
  void topFindsAKeyThatIsOnlyReadAndAConditionThatFails() {
    try (KvClient reader = client("reader");
        KvClient writer = client("writer")) {
      writer.put("hot/price", "secret");
      eventually(() -> {
        var top =
            CompletableFuture.supplyAsync(
                () -> kv("top", "--time", "1s"), Thread.ofPlatform()::start);
        while (!top.isDone()) {
          var _ = reader.get("hot/price");
          assertThat(writer.put("hot/price", "new", If.absent()).applied()).isFalse();
          var unusedCount = reader.scan(KeyRange.prefix("hot/")).count();
        }
        String some = " +[1-9][\\d,]*";
        String bytes = " +[\\d.]+ \\w*B";

        assertThat(top.join())
            .containsPattern(some + " +0" + bytes + " +0  reader  " + ADDRESS)
            .containsPattern(" 0" + some + bytes + some + "  writer  " + ADDRESS)
            .containsPattern(some + some + bytes + some + "  hot/\n")
            .containsPattern(some + some + bytes + some + "  hot/price\n")
            .doesNotContain("secret");
      });
    }
  }

  @Test
  void leasesNamesTheHolderOfALockBeforeItsWaiterAlsoAtANewLeader() throws Exception {
    try (KvClient holder = client("holder");
        KvClient waiter = client("waiter")) {
      var unusedLock = new KvLock(holder, "locks/nightly", TTL).acquire();
      // Closing the client ends the wait.
      var waiting = new FutureTask<>(new KvLock(waiter, "locks/nightly", TTL)::acquire);
      new Thread(waiting).start();
      String both =
          "VERSION.*\n.* s  holder +%s .* locks/nightly#.*\n.* s  waiter +%s .* locks/nightly#.*\n"
              .formatted(ADDRESS, ADDRESS);
      eventually(() -> assertThat(kv("leases", "locks/nightly#")).matches(both));
      assertThat(kv("leases", "locks/nightly#", "--limit", "1")).contains("1 more not shown");
      assertThat(kv("leases", "other")).hasLineCount(1);

      cluster.snapshotNow();
      var top =
          CompletableFuture.supplyAsync(
              () -> kv("top", "--time", "1s"), Thread.ofPlatform()::start);
      try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
        admin.transferLeadership(follower(), admin.status(follower()).server());
      }

      assertThat(top.join()).startsWith("In 1.0 s");
      eventually(() -> assertThat(kv("leases", "locks/nightly#")).matches(both));
    }
  }

  @Test
  void clientsShowsWhatAClientKeepsOpenUntilItCloses() {
    String name = "büro \033[31m";
    String row = "büro \\\\x1b\\[31m +" + ADDRESS + " +- +\\S+ +[\\d.]+ s +1 +1 +1 +1 +\\d+\n";
    try (KvClient kv = client(name)) {
      var unusedLease = kv.lease(TIMEOUT);
      var unusedMirror = kv.mirror(KeyRange.prefix("seats/"));
      kv.read(view -> {
        eventually(() -> assertThat(kv("clients")).containsPattern(row));
        return null;
      });
      assertThat(kv("clients", "--json")).contains("\"name\":\"büro \\u001b[31m\"");
    }
    eventually(() -> assertThat(kv("clients")).doesNotContain("büro"));
  }

  @Test
  void eachReadIsReportedToTheListenerOnce() {
    List<String> calls = new CopyOnWriteArrayList<>();
    CallListener listener = (kind, end, nanos) -> calls.add(kind + " " + end);
    try (KvClient kv = cluster.client().timeout(TIMEOUT).callListener(listener).build()) {
      kv.read(view -> List.of(view.get("a"), view.getAll("b", "c")));
      assertThatThrownBy(() -> kv.read(view -> 1 / view.count(KeyRange.prefix("none/"))))
          .isInstanceOf(ArithmeticException.class);
    }

    assertThat(calls).containsExactly("GET_ALL DONE", "GET_ALL NOT_APPLIED");
  }

  @Test
  void aClientIsNamedAfterItsProcessByDefault() {
    try (KvClient kv = cluster.client().timeout(TIMEOUT).build()) {
      var _ = kv.get("any");

      assertThat(kv("clients")).contains("\n" + ProcessHandle.current().pid() + "@");
    }
  }

  @Test
  void aRelayedClientOfAnOlderLibraryShowsItsOwnAddress() throws Exception {
    List<SocketAddress> own = new CopyOnWriteArrayList<>();
    Metadata relay = new Metadata();
    relay.put(Headers.RELAY, "1");
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(follower())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(relay))
            .build();
    try {
      var call = channel.newCall(KvGrpc.getConnectMethod(), CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(ServerMessage welcome) {
              own.add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
            }
          },
          new Metadata());
      call.sendMessage(
          ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(1)).build());
      call.request(1);
      eventually(() -> assertThat(own).isNotEmpty());

      int port = ((InetSocketAddress) own.get(0)).getPort();
      assertThat(kv("clients")).containsPattern("\n- +127\\.0\\.0\\.1:" + port + " ");
    } finally {
      channel.shutdownNow();
    }
  }

  private KvClient client(String name) {
    return cluster.client().name(name).timeout(TIMEOUT).build();
  }

  /** Returns a follower's endpoint once it knows the leader, which a quorum may elect earlier. */
  private String follower() {
    String leader = cluster.leader();
    String follower = cluster.endpoints().get((cluster.servers().indexOf(leader) + 1) % 3);
    try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      eventually(() -> assertThat(admin.status(follower).raft().leader()).isNotEmpty());
    }
    return follower;
  }

  private static void eventually(Runnable assertion) {
    await().atMost(TIMEOUT).untilAsserted(assertion::run);
  }

  private String kv(String... arguments) {
    Map<String, String> environment = Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    Run run = Run.kv(environment, new byte[0], arguments);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run.out();
  }
}
