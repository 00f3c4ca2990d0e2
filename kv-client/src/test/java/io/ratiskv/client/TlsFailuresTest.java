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
  void aPlaintextClientReportsThatTheServerMayExpectTls() throws IOException {
    // Like a TLS server that receives plaintext, this server closes each connection.
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread hangingUp = new Thread(() -> hangUp(server));
      hangingUp.setDaemon(true);
      hangingUp.start();
      String endpoint = "127.0.0.1:" + server.getLocalPort();
      Duration timeout = Duration.ofMillis(300);
      try (KvClient client = KvClient.builder().endpoints(endpoint).timeout(timeout).build()) {
        // The first connection attempt may take longer than the timeout, so retry.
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
          // Expect the HTTP/2 preface, or end of stream if the client timed out before sending it.
          assertThat(socket.getInputStream().read()).isIn((int) 'P', -1);
        }
      }
    } catch (IOException e) {
      // The test has closed the server socket.
    }
  }

  @Test
  void aTlsClientReportsThatTheServerUsesPlaintext() {
    Status status =
        Status.UNAVAILABLE.withCause(new NotSslRecordException("not an SSL/TLS record: 0000"));
    assertThat(TlsFailures.mismatch(status, true)).contains("the server uses plaintext");
  }

  @Test
  void otherFailuresAreNotReportedAsATlsMismatch() {
    Status closed = Status.UNAVAILABLE.withDescription("Network closed for unknown reason");
    assertThat(TlsFailures.mismatch(closed, true)).isNull();
    Status refused = Status.UNAVAILABLE.withCause(new IOException("Connection refused"));
    assertThat(TlsFailures.mismatch(refused, false)).isNull();
  }
}
