package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.protocol.Pem;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The servers n1 and n2 cannot load the native TLS library, and n3 can. */
@Slow
class JdkTlsIT {
  private static final Map<String, String> NO_LIBRARY =
      Map.of(
          "JAVA_TOOL_OPTIONS", "-Dorg.apache.ratis.thirdparty.io.netty.handler.ssl.noOpenSsl=true");

  @TempDir static Path folder;

  private static TlsServers servers;
  private static TlsFolder files;
  private static ServerProcess n1;

  @BeforeAll
  static void start() throws IOException {
    servers = new TlsServers(folder, Map.of("n1", NO_LIBRARY, "n2", NO_LIBRARY));
    files = servers.files;
    n1 = servers.all().get(0);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  @Test
  void eachServerLeadsTheOthersAndOnlyThoseWithoutTheLibrarySayWhyOnce() throws IOException {
    try (KvClient kv = servers.client(files.client(files.clients, "client", "writer"))) {
      for (ServerProcess next : servers.all()) {
        Eventually.until(
            next + " leads",
            () ->
                next.leads()
                    || (servers.transfer(servers.leader().endpoint(), next) && next.leads()));
        kv.append("leaders", next.id());
      }
      assertThat(kv.get("leaders").valueAsString()).isEqualTo("n1n2n3");
    }
    assertThat(n1.output()).containsOnlyOnce("Using the JDK's slower TLS").contains("disabled");
    assertThat(servers.all().get(2).output()).doesNotContain("slower TLS");
  }

  @Test
  void noSessionIsResumedEvenImmediately() throws IOException {
    files.certify(files.peers, "peer", "known");
    for (int port : List.of(n1.clientPort(), n1.raftPort())) {
      for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
        Wire wire = new Wire(files.path("known.crt"), files.path("known.key"), protocol);
        assertThat(wire.resumes(port)).as("%s on port %d", protocol, port).isFalse();
      }
    }
  }

  @Test
  void renegotiationIsRefused() throws IOException {
    files.certify(files.peers, "peer", "known");
    for (int port : List.of(n1.clientPort(), n1.raftPort())) {
      Wire wire = new Wire(files.path("known.crt"), files.path("known.key"), "TLSv1.2");
      try (SSLSocket socket = wire.connect(port)) {
        socket.startHandshake();
        assertThatThrownBy(() -> socket.getInputStream().readAllBytes())
            .isInstanceOf(SSLHandshakeException.class);
      }
    }
  }

  @Test
  void aNewCaIsTrustedAndARemovedOneIsNot() throws IOException {
    Authority next = Authority.create("next");
    files.certify(files.clients, "client", "early");
    files.certify(next, "client", "late");
    Wire early = new Wire(files.path("early.crt"), files.path("early.key"), "TLSv1.3");
    Wire late = new Wire(files.path("late.crt"), files.path("late.key"), "TLSv1.3");
    assertThat(early.letsIn(n1.clientPort())).isTrue();
    try {
      files.trust("clients-ca", next);
      Eventually.until("the new CA is trusted", () -> late.letsIn(n1.clientPort()));
      assertThat(early.letsIn(n1.clientPort())).isFalse();
    } finally {
      files.trust("clients-ca", files.clients);
    }
    for (ServerProcess server : servers.all()) {
      Eventually.until("the old CA is trusted again", () -> early.letsIn(server.clientPort()));
    }
  }

  @Test
  void aRenewalIsPresentedUnlessTheNativeLibraryWouldRejectItsKey() throws Exception {
    X509Certificate first = shown(n1.raftPort());
    files.selfSignWithP521("n1");
    Eventually.until(
        "the key is reported", () -> n1.output().contains("the native TLS provider cannot use"));
    assertThat(shown(n1.raftPort())).isEqualTo(first);

    files.certify(files.peers, "peer", "n1");
    X509Certificate renewed = Pem.certificates(files.path("n1.crt")).get(0);
    for (int port : List.of(n1.clientPort(), n1.raftPort())) {
      Eventually.until("port " + port + " has the renewal", () -> shown(port).equals(renewed));
    }
  }

  private static X509Certificate shown(int port) throws IOException {
    return Wire.shownTo(port, files.path("n3.crt"), files.path("n3.key"));
  }
}
