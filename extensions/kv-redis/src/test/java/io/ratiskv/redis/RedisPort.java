package io.ratiskv.redis;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests of a Redis port on one server, which is emptied before each test. The fast
 * test level uses the memory engine. The full level uses RocksDB, with a seal every few entries.
 */
abstract class RedisPort {
  static KvClient kv;
  static RedisServer server;
  private static Member member;
  private static KvServer store;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    List<Integer> ports = FreePorts.next(2);
    member = Member.of("n1", "127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1));
    ServerConfig.Builder config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"));
    if (Boolean.getBoolean("test.full")) {
      config.storage(new StorageConfig(StorageConfig.Engine.ROCKSDB, 1 << 20));
      config.snapshots(new SnapshotPolicy(SnapshotPolicy.NEVER, 3));
    }
    store =
        KvServer.start(
            config.build(),
            (reason, message, cause) -> {
              throw new AssertionError(message, cause);
            });
    kv = client().build();
    server =
        RedisServer.start(
            client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), true);
  }

  static KvClientBuilder client() {
    return KvClient.builder().endpoints(member.client().toString()).timeout(Duration.ofMinutes(1));
  }

  /** Opens another port, with a limit in bytes on the commands and replies that it buffers. */
  static RedisServer portWithMemory(KvClientBuilder client, long maxHeldBytes) throws IOException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    return new RedisServer(client, anyPort, false, maxHeldBytes, () -> true, () -> {});
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    kv.close();
    store.close();
  }

  @BeforeEach
  void empty() {
    kv.deleteRange(KeyRange.all());
  }

  static void check(String transcript) {
    Transcript.check(server.address(), transcript);
  }
}
