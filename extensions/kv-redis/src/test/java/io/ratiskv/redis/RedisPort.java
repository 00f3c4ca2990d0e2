package io.ratiskv.redis;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Base class for tests of a Redis port on a test cluster, which is emptied before each test. */
@ExtendWith(KvClusterExtension.class)
abstract class RedisPort {
  static KvClient kv;
  static RedisServer server;

  @BeforeAll
  static void start(TestCluster cluster) throws IOException {
    kv = cluster.client().build();
    server =
        RedisServer.start(
            cluster.client(), new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterAll
  static void stop() {
    server.close();
    kv.close();
  }

  @BeforeEach
  void empty() {
    kv.deleteRange(KeyRange.all());
  }

  static void check(String transcript) {
    Transcript.check(server.address(), transcript);
  }
}
