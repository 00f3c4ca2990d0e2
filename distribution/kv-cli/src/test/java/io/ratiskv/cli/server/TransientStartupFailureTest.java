package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A startup failure that may be transient must exit with code 5, because the systemd service does
 * not restart a server after code 2 or 7.
 */
class TransientStartupFailureTest {
  @TempDir Path directory;

  private final int port = FreePorts.next();
  private Path data;

  @BeforeEach
  void name() {
    data = directory.resolve("data");
  }

  private void startFails(String host, String message, String... options) {
    List<String> all = new ArrayList<>(List.of("server", "--id", "n1", "--data", data.toString()));
    all.addAll(List.of("--servers", "n1=" + host + ":" + port + "/127.0.0.1:" + FreePorts.next()));
    all.addAll(List.of(options));
    Run run = Run.kv(all.toArray(String[]::new));
    assertThat(run.err()).contains("server n1 cannot start: ", message);
    assertThat(run.exitCode()).isEqualTo(5);
  }

  @Test
  void aPortInUseIsATransientStartupFailure() throws IOException {
    try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      startFails("127.0.0.1", "can't listen on 127.0.0.1:" + other.getLocalPort());
    }
  }

  @Test
  void anUnresolvableHostNameIsATransientStartupFailure() {
    startFails("kv-0.invalid", "cannot resolve the host name in kv-0.invalid:" + port);
  }

  @Test
  void aMissingCertificateFileIsATransientStartupFailure() {
    String missing = directory.resolve("tls.pem").toString();
    startFails("127.0.0.1", missing, "--tls-cert", missing, "--tls-key", missing);
  }

  /** This case also stands for a full disk and a read-only mount. */
  @Test
  void anUnwritableDataDirectoryIsATransientStartupFailure() throws IOException {
    data = Files.createFile(directory.resolve("file")).resolve("data");
    startFails("127.0.0.1", "expected a directory that this server can read and write");
  }
}
