package io.ratiskv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.LettuceFutures;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScanIterator;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.api.sync.RedisCommands;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import redis.clients.jedis.AbstractTransaction;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.params.SetParams;

/** Tests the Redis port with the common Java clients, Jedis and Lettuce. */
@Slow
@ExtendWith(KvClusterExtension.class)
class ClientsTest {
  private static TestCluster cluster;
  private static RedisServer server;
  private static RedisClient lettuce;

  @BeforeAll
  static void start(TestCluster shared) throws IOException {
    cluster = shared;
    server =
        RedisServer.start(
            cluster.client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), false);
    lettuce =
        RedisClient.create(
            RedisURI.create(server.address().getHostString(), server.address().getPort()));
  }

  @AfterAll
  static void stop() {
    lettuce.shutdown(Duration.ZERO, Duration.ofSeconds(5));
    server.close();
  }

  private static redis.clients.jedis.RedisClient jedis(RedisProtocol protocol) {
    return redis.clients.jedis.RedisClient.builder()
        .hostAndPort(server.address().getHostString(), server.address().getPort())
        .clientConfig(
            redis.clients.jedis.DefaultJedisClientConfig.builder()
                .protocol(protocol)
                .timeoutMillis(60_000)
                .build())
        .build();
  }

  @Test
  void jedisWorksWithResp2AndResp3() {
    for (RedisProtocol protocol : RedisProtocol.values()) {
      try (redis.clients.jedis.RedisClient jedis = jedis(protocol)) {
        String key = "jedis " + protocol;
        assertThat(jedis.get(key)).isNull();
        long start = System.nanoTime();
        assertThat(jedis.set(key, "mine", SetParams.setParams().nx().px(60_000))).isEqualTo("OK");
        assertThat(jedis.set(key, "yours", SetParams.setParams().nx().px(60_000))).isNull();
        long ttl = jedis.ttl(key);
        double elapsedSeconds = (System.nanoTime() - start) / 1e9;
        assertThat(ttl).isBetween(Math.round(60 - elapsedSeconds), 60L);
        try (AbstractTransaction transaction = jedis.multi()) {
          transaction.append(key, "!");
          transaction.get(key);
          assertThat(transaction.exec()).containsExactly(5L, "mine!");
        }
      }
    }
  }

  @Test
  void pipelinedCommandsTakeEffectInOrder() {
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      RedisAsyncCommands<String, String> redis = connection.async();
      List<Object> expected = new ArrayList<>();
      List<RedisFuture<?>> replies = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        replies.add(redis.set("order", "" + i));
        expected.add("OK");
        replies.add(redis.get("order"));
        expected.add("" + i);
        replies.add(redis.set("order", "x" + i));
        expected.add("OK");
        replies.add(redis.setrange("order", 0, "y"));
        expected.add((long) ("x" + i).length());
        replies.add(redis.setGet("order", "7"));
        expected.add("y" + i);
        replies.add(redis.incr("order"));
        expected.add(8L);
        replies.add(redis.mget("order"));
        expected.add(List.of(io.lettuce.core.KeyValue.just("order", "8")));
      }
      assertThat(
              LettuceFutures.awaitAll(Duration.ofSeconds(60), replies.toArray(RedisFuture[]::new)))
          .isTrue();
      assertThat(replies.stream().map(reply -> reply.toCompletableFuture().join()))
          .isEqualTo(expected);
    }
  }

  @Test
  void aPipelinedKeysCommandSeesEarlierWrites() {
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      RedisAsyncCommands<String, String> redis = connection.async();
      List<RedisFuture<List<String>>> replies = new ArrayList<>();
      List<List<String>> expected = new ArrayList<>();
      List<String> keys = new ArrayList<>();
      for (int i = 100; i < 150; i++) {
        keys.add("list/" + i);
        var _ = redis.set("list/" + i, "");
        replies.add(redis.keys("list/*"));
        expected.add(List.copyOf(keys));
      }
      assertThat(replies.stream().map(reply -> reply.toCompletableFuture().join()).toList())
          .isEqualTo(expected);
    }
  }

  @Test
  void concurrentClientsLoseNoUpdateToOneKey() {
    int clients = 8;
    int rounds = 25;
    List<CompletableFuture<Void>> all =
        IntStream.range(0, clients)
            .mapToObj(i ->
                CompletableFuture.runAsync(
                    () -> change(i, rounds), task -> new Thread(task).start()))
            .toList();
    all.forEach(CompletableFuture::join);
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      assertThat(connection.sync().get("places")).isEqualTo("x".repeat(clients * rounds));
      assertThat(connection.sync().get("counter")).isEqualTo("" + clients * rounds);
    }
  }

  @Test
  void clientsOfAHotKeyAreServedFairlyAndLoseNoUpdate() {
    int rounds = 40;
    Map<Integer, Integer> done = new ConcurrentHashMap<>();
    Map<Integer, Integer> doneWhenTheFirstWasReady = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> all =
        IntStream.range(0, 6)
            .mapToObj(client ->
                CompletableFuture.runAsync(
                    () -> {
                      try (var connection = lettuce.connect()) {
                        for (int i = 1; i <= rounds; i++) {
                          addTwo(connection.sync(), "hot");
                          done.put(client, i);
                        }
                      }
                      synchronized (doneWhenTheFirstWasReady) {
                        if (doneWhenTheFirstWasReady.isEmpty()) {
                          doneWhenTheFirstWasReady.putAll(done);
                        }
                      }
                    },
                    task -> new Thread(task).start()))
            .toList();
    all.forEach(CompletableFuture::join);
    assertThat(doneWhenTheFirstWasReady.values()).hasSize(6).allMatch(count -> count > rounds / 2);
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      assertThat(connection.sync().get("hot")).isEqualTo("" + 6 * rounds * 2);
    }
  }

  /** Adds 2 to a key, mixing blind writes with commands that must read its value or expiry. */
  private static void addTwo(RedisCommands<String, String> redis, String key) {
    redis.incr(key);
    redis.expire(key, 100);
    redis.persist(key);
    redis.multi();
    redis.incr(key);
    redis.ttl(key);
    redis.exec();
  }

  /** Runs two kinds of read-modify-write: SETRANGE, and a transaction with WATCH. */
  private static void change(int client, int rounds) {
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      var redis = connection.sync();
      for (int i = 0; i < rounds; i++) {
        redis.setrange("places", (long) client * rounds + i, "x");
        boolean done = false;
        while (!done) {
          redis.watch("counter");
          String before = redis.get("counter");
          redis.multi();
          redis.set("counter", "" + (before == null ? 1 : Integer.parseInt(before) + 1));
          done = !redis.exec().wasDiscarded();
        }
      }
    }
  }

  @Test
  void incrementsAreAppliedExactlyOnceWhenTheLeaderDies() {
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      RedisAsyncCommands<String, String> redis = connection.async();
      List<RedisFuture<Long>> replies = new ArrayList<>();
      IntStream.range(0, 100).forEach(i -> replies.add(redis.incr("once")));
      String killed = cluster.killLeader();
      IntStream.range(0, 100).forEach(i -> replies.add(redis.incr("once")));
      assertThat(replies.stream().map(reply -> reply.toCompletableFuture().join()))
          .isEqualTo(IntStream.rangeClosed(1, 200).mapToObj(Long::valueOf).toList());
      cluster.restart(killed);
    }
  }

  @Test
  void aScanOverManyPagesFindsEachKeyOnce() {
    try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
      var redis = connection.sync();
      List<String> keys = IntStream.range(100, 300).mapToObj(i -> "scan/" + i).toList();
      keys.forEach(key -> redis.set(key, "", SetArgs.Builder.ex(100)));
      List<String> found = new ArrayList<>();
      ScanIterator.scan(redis, io.lettuce.core.ScanArgs.Builder.matches("scan/*").limit(7))
          .forEachRemaining(found::add);
      assertThat(found).isEqualTo(keys);
    }
  }
}
