package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a host name with an address for each server, such as a headless Kubernetes Service. */
@Slow
@Timeout(120)
class HostAddressesTest {
  @Test
  void aClientAndAnAdminUseTheSecondAddressIfTheFirstIsDead(@TempDir Path directory)
      throws IOException {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "127.0.0.1 localhost\n127.0.0.2 kv.test\n127.0.0.1 kv.test\n");

    assertThat(SmallProgram.run(DeadFirstAddress.class, "-Djdk.net.hosts.file=" + hosts))
        .contains("the client has read v", "the admin has reached n0");
  }

  @Test
  void anAttemptStartsAfterTheAddressThatWasSilentAndNotAfterOneThatRefused(@TempDir Path directory)
      throws IOException {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "127.0.0.1 localhost\n127.0.0.3 kv.test\n127.0.0.2 kv.test\n127.0.0.1 kv.test\n");

    assertThat(SmallProgram.run(SilentSecondAddress.class, "-Djdk.net.hosts.file=" + hosts))
        .containsPattern("the silent address was tried [01] times");
  }

  static final class SilentSecondAddress {
    private SilentSecondAddress() {}

    public static void main(String[] arguments) throws IOException {
      try (FakeCluster cluster = new FakeCluster(1);
          ServerSocketChannel silent = ServerSocketChannel.open()) {
        int port = Endpoint.parse(cluster.endpoint(0)).port();
        silent.bind(new InetSocketAddress("127.0.0.2", port)).configureBlocking(false);
        try (KvClient kv =
            KvClient.builder()
                .endpoints("kv.test:" + port)
                .timeout(Duration.ofMinutes(1))
                .build()) {
          kv.put("k", "v");
        }
        int tries = 0;
        for (SocketChannel each = silent.accept(); each != null; each = silent.accept()) {
          each.close();
          tries++;
        }
        System.out.println("the silent address was tried " + tries + " times");
      }
    }
  }

  static final class DeadFirstAddress {
    /** Less than the time after which Netty gives up an address by itself. */
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private DeadFirstAddress() {}

    public static void main(String[] arguments) throws IOException {
      try (FakeCluster cluster = new FakeCluster(1)) {
        int port = Endpoint.parse(cluster.endpoint(0)).port();
        String name = "kv.test:" + port;
        try (ServerSocket dead = new ServerSocket(port, 1, InetAddress.getByName("127.0.0.2"));
            KvClient kv = KvClient.builder().endpoints(name).timeout(TIMEOUT).build();
            KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
          List<Socket> backlog = fillBacklog(dead);
          var put = kv.async().put("k", "v");
          System.out.println("the admin has reached " + admin.status(name).server());
          put.join();
          System.out.println("the client has read " + kv.get("k").valueAsString());
          for (Socket each : backlog) {
            each.close();
          }
        }
      }
    }

    /** Makes a port drop further connection attempts, as a machine does that is turned off. */
    private static List<Socket> fillBacklog(ServerSocket port) throws IOException {
      List<Socket> backlog = new ArrayList<>();
      try {
        while (true) {
          Socket next = new Socket();
          backlog.add(next);
          next.connect(port.getLocalSocketAddress(), 300);
        }
      } catch (SocketTimeoutException full) {
        return backlog;
      }
    }
  }
}
