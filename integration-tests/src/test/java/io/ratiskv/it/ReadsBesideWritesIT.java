package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Change;
import io.ratiskv.client.Codec;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.WatchListener;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.redis.RedisServer;
import io.ratiskv.server.http.DataApi;
import io.ratiskv.server.http.HttpServer;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InsecureChannelCredentials;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Shows which reads wait for a write. The followers' acknowledgements are held back, so a write of
 * "new" over "old" cannot commit until the test allows it.
 */
@Slow
class ReadsBesideWritesIT {
  private static final KeyRange RANGE = KeyRange.prefix("m/");
  private static final String KEY = "m/k";
  private static final String LISTING = httpRequest("GET", "").replace(KEY, "?prefix=m/&values");

  /** Long election timeouts keep the leader in office while it gets no acknowledgements. */
  private final KvCluster cluster =
      KvCluster.of(3).withElectionTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(7));

  @AfterEach
  void stop() throws IOException {
    List<String> fatals = cluster.fatals();
    cluster.stop();
    assertThat(fatals).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"MEMORY", "ROCKSDB"})
  void aReadWaitsOnlyForTheWritesOfItsOwnCaller(Engines engines) throws Exception {
    cluster.withEngines(engines).start();
    String leader = cluster.endpoint(cluster.leader());
    try (KvClient direct = client().build();
        KvClient relayed = Firewall.aroundNamed(client(), leader::equals).build();
        RedisServer redis = RedisServer.start(client(), freeAddress(), false)) {
      readsOvertakeAnotherThreadsPut(direct);
      readsOvertakeAnotherThreadsPut(relayed);
      readsFollowTheirClientsAsynchronousPut(direct, relayed);
      readsFollowTheirClientsAsynchronousPut(relayed, direct);
      aCountRunsBetweenTheAsynchronousWritesAroundIt(direct);
      aCountRunsBetweenTheAsynchronousWritesAroundIt(relayed);
      aScanSeesABacklogOfAsynchronousPuts(direct);
      aScanSeesABacklogOfAsynchronousPuts(relayed);
      anHttpGetFollowsOnlyThePutOfAClosedConnection(direct);
      aRedisGetFollowsOnlyItsOwnPipeline(redis.address());
      String set = "SET m/k new\r\n";
      String fullPipeline = set + "PING\r\n".repeat(200);
      for (String sent : List.of(set, "MULTI\r\n" + set + "EXEC\r\n", fullPipeline)) {
        aRedisGetFollowsTheSetOfAClosedConnection(redis.address(), sent, direct);
      }
      theWaitingCommandsOfAClosedConnectionOverwriteNoLaterSet(redis, direct);
    }
  }

  @Test
  void aCompareAndSetLoopThatWritesElsewhereSeesPendingWritesAfterItsConflicts() throws Exception {
    cluster.start();
    InetSocketAddress port = freeAddress();
    try (KvClient reader = client().build();
        KvClient rival = client().build();
        Security none = Security.open(SecurityConfig.NONE);
        DataApi api = new DataApi(client());
        HttpServer server = HttpServer.open(port, none, List.of())) {
      server.serve(api);
      // Conflicts are remembered for only a second, so a pause of the JVM needs another attempt.
      Eventually.until(
          "a get sees the pending write",
          () -> {
            for (int conflicts = 0; conflicts < 2; conflicts++) {
              loseOverHttp(port, rival);
              reader.async().get(KEY).join();
            }
            return getBesidePendingPut(reader, rival).equals("new");
          });
    }
  }

  @Test
  void everyRetryLoopWinsAlthoughAnotherWriteIsPendingWheneverItReads() throws Exception {
    cluster.start();
    List<String> starved = new ArrayList<>();
    try (KvClient rival = client().build()) {
      for (var loop : RetryLoops.attempts().entrySet()) {
        try (KvClient kv = client().build()) {
          kv.put(RetryLoops.KEY, "first");
          // The second attempt wins, unless the JVM pauses for so long that the loss is forgotten.
          if (IntStream.range(0, 5)
              .noneMatch(i -> winsBesidePendingWrite(() -> loop.getValue().test(kv), rival))) {
            starved.add(loop.getKey());
          }
        }
      }
    }
    assertThat(starved).isEmpty();
  }

  private boolean winsBesidePendingWrite(BooleanSupplier attempt, KvClient rival) {
    // Opens the rival's session, which could not commit later.
    rival.put("other", "v");
    holdCommits();
    var write = JvmServers.inBackground(() -> rival.append(RetryLoops.KEY, "+"));
    awaitPendingRequests(1);
    var wins = JvmServers.inBackground(attempt::getAsBoolean);
    awaitPendingRequests(2);
    // This leadership check serves a read that overtakes. The loop's write then takes its place.
    assertThat(rival.get("absent").found()).isFalse();
    awaitPendingRequests(2);
    cluster.heal();
    write.join();
    return wins.join();
  }

  private static void loseOverHttp(InetSocketAddress port, KvClient rival) {
    long outdated = rival.put(KEY, "older").version();
    long current = rival.put(KEY, "old").version();
    String headers = "If-Match: \"" + outdated + "\"\r\nIdempotency-Key: " + outdated + "\r\nHost:";
    String request = httpRequest("PUT", "lost").replace("Host:", headers);
    assertThat(JvmServers.inBackground(() -> exchange(port, request)).join())
        .startsWith("HTTP/1.1 412")
        .contains("\"" + current + "\"");
  }

  private String getBesidePendingPut(KvClient reader, KvClient writer) {
    holdCommits();
    var put = JvmServers.inBackground(() -> writer.put(KEY, "new"));
    awaitPendingRequests(1);
    var get = reader.async().get(KEY);
    Eventually.until("the get has arrived", () -> get.isDone() || pendingRequests() >= 2);
    // This leadership check also confirms the earlier get.
    assertThat(writer.get("absent").found()).isFalse();
    cluster.heal();
    put.join();
    return get.join().valueAsString();
  }

  private void readsOvertakeAnotherThreadsPut(KvClient kv) {
    kv.put(KEY, "old");
    holdCommits();
    var put = JvmServers.inBackground(() -> kv.put(KEY, "new"));
    awaitPendingRequests(1);

    assertThat(kv.get(KEY).valueAsString()).isEqualTo("old");
    assertThat(kv.getAll(KEY, "absent").get(0).valueAsString()).isEqualTo("old");
    assertThat(KvMap.of(kv, "m/", Codec.strings(), Codec.strings()).get("k")).isEqualTo("old");
    assertThat(kv.<String>transact(tx -> tx.get(KEY).valueAsString())).isEqualTo("old");
    assertThat(kv.scan(RANGE).map(Entry::valueAsString)).containsExactly("old");
    assertThat(kv.count(RANGE)).isOne();
    assertThat(kv.<String>read(view -> view.get(KEY).valueAsString())).isEqualTo("old");
    assertThat(kv.<List<Entry>>transact(tx -> tx.scan(RANGE))).hasSize(1);
    assertThat(List.copyOf(KvMap.of(kv, "m/", Codec.strings(), Codec.strings()).values()))
        .containsExactly("old");
    assertThat(put).isNotDone();

    cluster.heal();
    assertThat(put).succeedsWithin(Eventually.TIMEOUT);
    assertThat(kv.get(KEY).valueAsString()).isEqualTo("new");
  }

  private void readsFollowTheirClientsAsynchronousPut(KvClient kv, KvClient other) {
    kv.put(KEY, "old");
    holdCommits();
    var _ = kv.async().put(KEY, "new");
    awaitPendingRequests(1);
    List<CompletableFuture<String>> own = startEachKindOfRead(kv);
    awaitPendingRequests(5);

    // The leadership checks of these reads also confirm the earlier ones.
    assertAllReturn(startEachKindOfRead(other), "old");

    cluster.heal();
    assertAllReturn(own, "new");
  }

  private void aCountRunsBetweenTheAsynchronousWritesAroundIt(KvClient kv) {
    kv.delete(KEY);
    holdCommits();
    var _ = kv.async().put(KEY, "brief");
    awaitPendingRequests(1);
    var count = kv.async().count(RANGE);
    awaitPendingRequests(2);
    var delete = kv.async().delete(KEY);
    awaitPendingRequests(3);

    cluster.heal();
    delete.join();
    assertThat(count.join()).isOne();
  }

  private static void aScanSeesABacklogOfAsynchronousPuts(KvClient kv) {
    for (int i = 1; i <= 2000; i++) {
      var _ = kv.async().put(KEY, "put " + i);
    }
    assertThat(kv.scan(RANGE).map(Entry::valueAsString)).containsExactly("put 2000");
  }

  private static List<CompletableFuture<String>> startEachKindOfRead(KvClient kv) {
    return List.of(
        kv.async().get(KEY).thenApply(GetResult::valueAsString),
        JvmServers.inBackground(() -> kv.scan(RANGE).toList().get(0).valueAsString()),
        JvmServers.inBackground(() -> kv.read(view -> view.get(KEY).valueAsString())),
        JvmServers.inBackground(() -> initialValueOfWatch(kv)));
  }

  private static String initialValueOfWatch(KvClient kv) {
    CompletableFuture<String> initial = new CompletableFuture<>();
    var watch =
        kv.watch(
            RANGE,
            new WatchListener() {
              @Override
              public void state(List<Entry> entries) {
                initial.complete(entries.get(0).valueAsString());
              }

              @Override
              public void changed(List<Change> changes) {}
            });
    try (watch) {
      return initial.join();
    }
  }

  private static void assertAllReturn(List<CompletableFuture<String>> reads, String value) {
    reads.forEach(read -> assertThat(read).succeedsWithin(Eventually.TIMEOUT).isEqualTo(value));
  }

  private void anHttpGetFollowsOnlyThePutOfAClosedConnection(KvClient other) throws IOException {
    InetSocketAddress address = freeAddress();
    try (Security none = Security.open(SecurityConfig.NONE);
        DataApi api = new DataApi(client());
        HttpServer server = HttpServer.open(address, none, List.of())) {
      server.serve(api);
      assertThat(http(address, "PUT", "old")).startsWith("HTTP/1.1 20");
      holdCommits();
      try (Socket impatient = new Socket(address.getAddress(), address.getPort())) {
        impatient.getOutputStream().write(httpRequest("PUT", "new").getBytes(UTF_8));
        awaitPendingRequests(1);
        assertThat(http(address, "GET", "")).endsWith("old");
        assertThat(exchange(address, LISTING)).contains("old");
      }
      var listing = JvmServers.inBackground(() -> exchange(address, LISTING));
      var get = JvmServers.inBackground(() -> http(address, "GET", ""));
      awaitPendingRequests(3);

      assertThat(other.get(KEY).valueAsString()).isEqualTo("old");

      cluster.heal();
      assertThat(get.join()).endsWith("new");
      assertThat(listing.join()).contains("new");
    }
  }

  private void aRedisGetFollowsOnlyItsOwnPipeline(InetSocketAddress port) throws IOException {
    assertThat(redis(port, "SET m/k old")).startsWith("+OK");
    holdCommits();
    var pipeline = JvmServers.inBackground(() -> redis(port, "SET m/k new\r\nGET m/k"));
    awaitPendingRequests(2);

    assertThat(redis(port, "GET m/k")).contains("old");
    assertThat(redis(port, "KEYS m/*")).contains(KEY);
    assertThat(redis(port, "SCAN 0")).contains(KEY);
    assertThat(redis(port, "DBSIZE")).startsWith(":1");

    cluster.heal();
    assertThat(pipeline.join()).contains("new");
  }

  private void aRedisGetFollowsTheSetOfAClosedConnection(
      InetSocketAddress port, String sent, KvClient other) throws IOException {
    assertThat(redis(port, "SET m/k old")).startsWith("+OK");
    holdCommits();
    try (Socket impatient = new Socket(port.getAddress(), port.getPort())) {
      impatient.getOutputStream().write(sent.getBytes(UTF_8));
      awaitPendingRequests(1);
    }
    var get = JvmServers.inBackground(() -> redis(port, "GET m/k"));
    awaitPendingRequests(2);

    assertThat(other.get(KEY).valueAsString()).isEqualTo("old");

    cluster.heal();
    assertThat(get.join()).contains("new");
  }

  private void theWaitingCommandsOfAClosedConnectionOverwriteNoLaterSet(
      RedisServer redis, KvClient other) throws IOException {
    InetSocketAddress port = redis.address();
    Eventually.until("earlier connections have closed", () -> redis.connections() == 0);
    holdCommits();
    try (Socket impatient = new Socket(port.getAddress(), port.getPort())) {
      impatient
          .getOutputStream()
          .write("SET a 1\r\nMULTI\r\nSET m/k old\r\nEXEC\r\n".getBytes(UTF_8));
      awaitPendingRequests(1);
    }
    long commands = redis.commands();
    var set = JvmServers.inBackground(() -> redis(port, "SET m/k new"));
    Eventually.until("the later SET has started", () -> redis.commands() > commands);

    cluster.heal();
    assertThat(set.join()).startsWith("+OK");
    Eventually.until("both connections have closed", () -> redis.connections() == 0);
    assertThat(other.get(KEY).valueAsString()).isEqualTo("new");
  }

  private void holdCommits() {
    cluster.followers().forEach(id -> cluster.links().slowLog(id, Duration.ofHours(1)));
  }

  private void awaitPendingRequests(int count) {
    Eventually.until(count + " requests wait in the leader", () -> pendingRequests() >= count);
  }

  private long pendingRequests() {
    int port = cluster.port(cluster.leader());
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
            .build();
    try {
      return AdminGrpc.newBlockingStub(channel)
          .getStatus(GetStatusRequest.getDefaultInstance())
          .getPendingRequests();
    } finally {
      channel.shutdownNow();
    }
  }

  private KvClientBuilder client() {
    return LabNetwork.toleratingPauses(cluster.builder()).timeout(Eventually.TIMEOUT);
  }

  private static InetSocketAddress freeAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
  }

  private static String http(InetSocketAddress port, String method, String body)
      throws IOException {
    return exchange(port, httpRequest(method, body));
  }

  private static String httpRequest(String method, String body) {
    String headers = "Host: localhost\r\nConnection: close\r\nContent-Length: " + body.length();
    return method + " /kv/" + KEY + " HTTP/1.1\r\n" + headers + "\r\n\r\n" + body;
  }

  private static String redis(InetSocketAddress port, String commands) throws IOException {
    return exchange(port, commands + "\r\nQUIT\r\n");
  }

  /** Sends a request on a new connection, and reads until the server closes it. */
  private static String exchange(InetSocketAddress port, String request) throws IOException {
    try (Socket socket = new Socket(port.getAddress(), port.getPort())) {
      socket.setSoTimeout((int) Eventually.TIMEOUT.toMillis());
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }
}
