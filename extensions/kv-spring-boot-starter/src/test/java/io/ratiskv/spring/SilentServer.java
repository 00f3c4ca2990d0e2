package io.ratiskv.spring;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;

/** An unavailable cluster: a port that never responds. */
final class SilentServer implements AutoCloseable {
  private final ServerSocket socket;

  SilentServer() {
    try {
      socket = new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String endpoint() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  KvClientBuilder client() {
    return KvClient.builder()
        .endpoints(endpoint())
        .timeout(Duration.ofMillis(50))
        .closeTimeout(Duration.ofMillis(10));
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
