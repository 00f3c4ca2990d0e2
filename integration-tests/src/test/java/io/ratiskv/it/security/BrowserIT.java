package io.ratiskv.it.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a cross-site request from a browser can't use the gRPC ports. */
@Slow
class BrowserIT {
  @TempDir Path folder;

  @Test
  void theGrpcPortsRejectBrowserRequests() throws IOException {
    List<Integer> ports = FreePorts.next(3);
    Member member = new Member("n1", endpoint(ports.get(0)), endpoint(ports.get(1)));
    ServerConfig config =
        ServerConfig.builder("browser", "n1", List.of(member), folder)
            .ratisAdmin(endpoint(ports.get(2)))
            .build();
    KvServer server =
        KvServer.start(
            config,
            (reason, message, cause) -> {
              throw new IllegalStateException(message, cause);
            });
    String address = "127.0.0.1:" + ports.get(0);
    try (KvClient kv = KvClient.builder().endpoints(address).timeout(Eventually.TIMEOUT).build()) {
      kv.put("safe", "1");
      for (int port : ports) {
        assertThat(post(port)).as("port " + port).contains("Unexpected HTTP/1.x request");
      }
      assertThat(kv.get("safe").valueAsString()).isEqualTo("1");
    } finally {
      server.close();
    }
  }

  private static Member.Endpoint endpoint(int port) {
    return new Member.Endpoint("127.0.0.1", port);
  }

  /** Sends a POST like an HTML form, and returns all that arrives until the connection closes. */
  private static String post(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(10_000);
      String request =
          String.join(
              "\r\n",
              "POST /ratiskv.v1.Kv/Connect HTTP/1.1",
              "Host: localhost",
              "Origin: http://evil.example",
              "Content-Type: text/plain",
              "Content-Length: 2",
              "",
              "hi");
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }
}
