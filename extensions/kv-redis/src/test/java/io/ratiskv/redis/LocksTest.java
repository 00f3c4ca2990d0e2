package io.ratiskv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.SetArgs;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests locks and rate limiters written for Redis, which depend on scripts. */
@Slow
@ExtendWith(KvClusterExtension.class)
class LocksTest {
  /** The usual unlock script of Redis lock libraries: only the owner can release the lock. */
  private static final String RELEASE =
      "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";

  private static TestCluster cluster;
  private static RedisServer server;
  private static RedisClient client;

  @BeforeAll
  static void start(TestCluster shared) throws IOException {
    cluster = shared;
    server =
        RedisServer.start(
            cluster.client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), false);
    client =
        RedisClient.create(
            RedisURI.create(server.address().getHostString(), server.address().getPort()));
  }

  @AfterAll
  static void stop() {
    client.shutdown(Duration.ZERO, Duration.ofSeconds(5));
    server.close();
  }

  private static boolean lock(RedisCommands<String, String> redis, String owner) {
    return redis.set("lock", owner, SetArgs.Builder.nx().px(600_000)) != null;
  }

  private static boolean release(RedisCommands<String, String> redis, String owner) {
    Long released = redis.eval(RELEASE, ScriptOutputType.INTEGER, new String[] {"lock"}, owner);
    return released == 1;
  }

  @Test
  void aLockSurvivesLeaderFailoverAndOnlyItsOwnerCanReleaseIt() {
    try (var connection = client.connect()) {
      var redis = connection.sync();
      assertThat(lock(redis, "anna")).isTrue();
      String killed = cluster.killLeader();
      assertThat(lock(redis, "ben")).isFalse();
      assertThat(release(redis, "ben")).isFalse();
      assertThat(release(redis, "anna")).isTrue();
      assertThat(lock(redis, "ben")).isTrue();
      cluster.restart(killed);
    }
  }

  @Test
  void bucket4jEnforcesItsRateLimitUnderConcurrentRequests() {
    BucketConfiguration limit =
        BucketConfiguration.builder()
            .addLimit(tokens -> tokens.capacity(8).refillGreedy(1, Duration.ofHours(1)))
            .build();
    try (var connection = client.connect(ByteArrayCodec.INSTANCE)) {
      ProxyManager<byte[]> buckets = Bucket4jLettuce.casBasedBuilder(connection).build();
      List<CompletableFuture<Boolean>> passed =
          IntStream.range(0, 20)
              .mapToObj(i ->
                  CompletableFuture.supplyAsync(
                      () -> buckets.getProxy(new byte[] {1}, () -> limit).tryConsume(1),
                      task -> new Thread(task).start()))
              .toList();
      assertThat(passed.stream().filter(CompletableFuture::join)).hasSize(8);
    }
  }
}
