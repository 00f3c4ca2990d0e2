package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.internal.net.NetworkThreads;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class NetworkThreadsTest {
  private final FakeCluster cluster = new FakeCluster(1);

  /** The number of clients that other tests left open. */
  private final int before = NetworkThreads.users();

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Otherwise they could keep a process from exiting. */
  @Test
  void theNetworkThreadsStopWhenTheLastClientCloses() {
    KvClient one = client();
    KvClient other = client();
    one.put("k", "v");
    other.put("k", "v");
    one.close();
    one.close();
    assertThat(other.get("k").found()).isTrue();
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(30))) {
      assertThat(admin.status(cluster.endpoint(0)).server()).isEqualTo("n0");
    }
    assertThat(NetworkThreads.users()).isEqualTo(before + 1);
    other.close();
    assertThat(NetworkThreads.users()).isEqualTo(before);
    awaitNoThreads();
    try (KvClient next = client()) {
      assertThat(next.get("k").found()).isTrue();
    }
    // A client has a network thread even before its first call.
    client().close();
    awaitNoThreads();
  }

  @Test
  void theNetworkThreadsStopImmediatelyWhenAClientWithAWatchCloses() {
    KvClient client = client();
    Mirror mirror = client.mirror(KeyRange.all());
    assertThat(mirror.entries()).isEmpty();
    client.close();
    // If close timed out, the threads would linger for another second or two.
    if (before == 0) {
      assertThat(threads()).isEmpty();
    }
  }

  /** A client that starts while the last one shuts down must still get working threads. */
  @Test
  void noNetworkThreadLeaksWhenClientsOpenAndCloseConcurrently() throws Exception {
    ExecutorService callers = Executors.newFixedThreadPool(4);
    try {
      List<Future<?>> done = new ArrayList<>();
      for (int caller = 0; caller < 4; caller++) {
        String key = "k" + caller;
        done.add(callers.submit(() -> openAndCloseClients(key)));
      }
      for (Future<?> each : done) {
        each.get();
      }
    } finally {
      callers.shutdownNow();
    }
    assertThat(NetworkThreads.users()).isEqualTo(before);
    awaitNoThreads();
  }

  private void openAndCloseClients(String key) {
    for (int i = 0; i < 10; i++) {
      try (KvClient client = client()) {
        client.put(key, "v" + i);
        assertThat(client.get(key).valueAsString()).isEqualTo("v" + i);
      }
      try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(30))) {
        assertThat(admin.status(cluster.endpoint(0)).server()).isEqualTo("n0");
      }
    }
  }

  /** There are more of them than the network thread connects in one turn. */
  @Test
  void clientsThatConnectTogetherAllCompleteTheirCalls() {
    List<KvClient> clients = new ArrayList<>();
    try {
      for (int i = 0; i < 40; i++) {
        clients.add(client());
      }
      var reads = clients.stream().map(client -> client.async().get("k")).toList();
      assertThat(reads).allSatisfy(read -> assertThat(Harness.result(read).found()).isFalse());
    } finally {
      clients.forEach(KvClient::close);
    }
  }

  /** gRPC logs an error if its threads stop before it has closed the connection. */
  @Test
  void aCloseDuringAConnectionAttemptLogsNothing() throws Exception {
    List<String> logged = new CopyOnWriteArrayList<>();
    Handler handler = new RecordingHandler(logged);
    Logger grpc = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");
    grpc.addHandler(handler);
    // The server accepts connections but never responds.
    try (ServerSocket silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress())) {
      String endpoint = "127.0.0.1:" + silent.getLocalPort();
      for (int i = 0; i < 60; i++) {
        try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofMillis(1 + i % 6))) {
          assertThatThrownBy(() -> admin.status(endpoint)).isInstanceOf(KvException.class);
        }
      }
    } finally {
      grpc.removeHandler(handler);
    }
    assertThat(logged).isEmpty();
  }

  private static final class RecordingHandler extends Handler {
    private final List<String> messages;

    RecordingHandler(List<String> messages) {
      this.messages = messages;
    }

    @Override
    public void publish(LogRecord entry) {
      messages.add(entry.getMessage());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  /** The connection fails because a TLS file is missing. */
  @Test
  void noNetworkThreadLeaksAfterAFailedAdminCall() {
    Tls nothing = Tls.trusting(Path.of("there-is-none.crt"));
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(30), nothing)) {
      assertThatThrownBy(() -> admin.status(cluster.endpoint(0)))
          .isInstanceOf(UnavailableException.class);
    }
    assertThat(NetworkThreads.users()).isEqualTo(before);
  }

  @Test
  void theNetworkThreadsAreDaemons() {
    try (KvClient client = client()) {
      client.put("k", "v");
      assertThat(threads()).isNotEmpty().allMatch(Thread::isDaemon);
    }
  }

  private static List<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("kv-net"))
        .toList();
  }

  private void awaitNoThreads() {
    if (before == 0) {
      Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> threads().isEmpty());
    }
  }

  private KvClient client() {
    return KvClient.builder()
        .endpoints(cluster.endpoint(0))
        .timeout(Duration.ofSeconds(30))
        .build();
  }
}
