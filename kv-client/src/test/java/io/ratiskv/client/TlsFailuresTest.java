package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.net.TlsFailures;
import io.ratiskv.protocol.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.junit.jupiter.api.Test;

class TlsFailuresTest {
  @Test
  void aPlaintextClientReportsThatTheServerMayExpectTls() throws IOException {
    // Like a TLS server that receives plaintext, this server closes each connection.
    try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Queue<Integer> firstBytes = new ConcurrentLinkedQueue<>();
      Thread hangingUp = new Thread(() -> hangUp(server, firstBytes));
      hangingUp.setDaemon(true);
      hangingUp.start();
      String endpoint = "127.0.0.1:" + server.getLocalPort();
      Duration timeout = Duration.ofMillis(300);
      try (KvClient client = KvClient.builder().endpoints(endpoint).timeout(timeout).build()) {
        // The first connection attempt may take longer than the timeout, so retry.
        await()
            .untilAsserted(() ->
                assertThatThrownBy(() -> client.get("k"))
                    .hasMessageContaining("If it expects TLS"));
      }
      try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(10))) {
        assertThatThrownBy(() -> admin.status(endpoint))
            .hasMessageContaining("If it expects TLS")
            .hasRootCauseInstanceOf(IOException.class);
      }
      // The HTTP/2 preface, or the end of the stream if the client timed out before sending it.
      assertThat(firstBytes).contains((int) 'P').isSubsetOf((int) 'P', -1);
    }
  }

  private static void hangUp(ServerSocket server, Queue<Integer> firstBytes) {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        firstBytes.add(socket.getInputStream().read());
      } catch (IOException e) {
        // The client has reset the connection, or the test has closed the server socket.
      }
    }
  }

  @Test
  void aResetConnectionSuggestsTlsInEveryLanguage() {
    for (IOException reset :
        List.of(
            new SocketException("Connection reset"),
            new IOException("Connection reset by peer"),
            new IOException("Conexión reinicializada por la máquina remota"))) {
      assertThat(TlsFailures.mismatch(ioFailure(reset), false)).contains("If it expects TLS");
      assertThat(TlsFailures.mismatch(ioFailure(reset), true)).isNull();
    }
  }

  @Test
  void anotherErrorOfTheSocketIsQuotedAndNotReportedAsAClose() {
    assertThat(TlsFailures.mismatch(ioFailure(new IOException("No route to host")), false))
        .contains("No route to host")
        .doesNotContain("closed");
  }

  @Test
  void aFailedConnectDoesNotSuggestTls() {
    try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(10))) {
      assertThatThrownBy(() -> admin.status("127.0.0.1:" + FreePorts.next()))
          .hasRootCauseInstanceOf(ConnectException.class)
          .hasMessageNotContaining("TLS");
    }
  }

  /** Returns the status with which gRPC reports a failure of the socket. */
  private static Status ioFailure(IOException cause) {
    return Status.UNAVAILABLE.withDescription("io exception").withCause(cause);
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
