package io.ratiskv.redis;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.KvServer;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class OlderClusterTest {
  @Test
  @SuppressWarnings("try")
  void writesKeepATtlOnServersOfFeatureLevel4(@TempDir Path directory) throws IOException {
    List<Integer> ports = FreePorts.next(2);
    Member member = Member.of("n1", "127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1));
    ServerConfig config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"))
            .featureLevel(FeatureLevel.SELECTORS)
            .build();
    try (KvServer server =
            KvServer.start(
                config,
                (reason, message, cause) -> {
                  throw new AssertionError(message, cause);
                });
        KvClient kv = KvClient.builder().endpoints(member.client().toString()).build();
        RedisServer port =
            RedisServer.start(
                KvClient.builder().endpoints(member.client().toString()),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
      kv.withTimeout(Duration.ofMinutes(1)).delete("waits for the leader");
      Transcript.check(
          port.address(),
          """
          > SET a 1 EX 100
          "OK"
          > SET a 2 KEEPTTL
          "OK"
          > EVAL "return redis.call('INCR', KEYS[1])" 1 a
          (integer) 3
          > TTL a
          (integer) 100
          """);
    }
  }
}
