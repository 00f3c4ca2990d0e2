package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.net.TlsFailures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.junit.jupiter.api.Test;

class TlsFailuresTest {
  @Test
  void aClientWithoutTlsIsToldThatAServerMayExpectIt() throws IOException {
    // As a server with TLS does when it gets plain text.
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread hangingUp = new Thread(() -> hangUp(server));
      hangingUp.setDaemon(true);
      hangingUp.start();
      String endpoint = "127.0.0.1:" + server.getLocalPort();
      Duration timeout = Duration.ofMillis(300);
      try (KvClient client = KvClient.builder().endpoints(endpoint).timeout(timeout).build()) {
        // The first attempt may take longer than that.
        await()
            .untilAsserted(
                () ->
                    assertThatThrownBy(() -> client.get("k"))
                        .hasMessageContaining("If it expects TLS"));
      }
      try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(10))) {
        assertThatThrownBy(() -> admin.status(endpoint))
            .hasMessageContaining("If it expects TLS")
            .hasRootCauseInstanceOf(IOException.class);
      }
    }
  }

  private static void hangUp(ServerSocket server) {
    try {
      while (true) {
        try (Socket socket = server.accept()) {
          // Nothing, if the client gave up before it could say something.
          assertThat(socket.getInputStream().read()).isIn((int) 'P', -1);
        }
      }
    } catch (IOException e) {
      // The test has ended.
    }
  }

  @Test
  void aClientWithTlsIsToldThatAServerSpeaksPlainText() {
    Status status =
        Status.UNAVAILABLE.withCause(new NotSslRecordException("not an SSL/TLS record: 0000"));
    assertThat(TlsFailures.mismatch(status, true)).contains("the server uses plaintext");
  }

  @Test
  void otherFailuresAreNotTakenForAMismatch() {
    Status closed = Status.UNAVAILABLE.withDescription("Network closed for unknown reason");
    assertThat(TlsFailures.mismatch(closed, true)).isNull();
    Status refused = Status.UNAVAILABLE.withCause(new IOException("Connection refused"));
    assertThat(TlsFailures.mismatch(refused, false)).isNull();
  }
}
