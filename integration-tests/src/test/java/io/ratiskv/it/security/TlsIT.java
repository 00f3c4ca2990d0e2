package io.ratiskv.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS on a server's three ports, with valid and invalid certificates. */
@Slow
class TlsIT {
  private static final Duration SHORT = Duration.ofSeconds(2);

  @TempDir static Path folder;

  private static TlsServers servers;
  private static TlsFolder files;
  private static TlsServers.Leadership leadership;

  @BeforeAll
  static void start() throws IOException {
    servers = new TlsServers(folder);
    files = servers.files;
  }

  @BeforeEach
  void findLeader() {
    leadership = servers.leadership();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static void assertNotConnected(Tls tls) {
    try (KvClient kv = servers.client(tls, SHORT)) {
      assertThatThrownBy(() -> kv.put("any", "x"))
          .isInstanceOfSatisfying(
              KvException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }
  }

  @Test
  void aClientWithAForgedExpiredOrMissingCertificateCannotConnect() throws IOException {
    assertNotConnected(files.client(Authority.create("clients"), "client", "forged"));
    assertNotConnected(files.expired("client", "old"));
    assertNotConnected(Tls.trusting(files.path("peers-ca.crt")));
    assertThat(servers.leadership()).isEqualTo(leadership);
  }

  @Test
  void aClientKeepsItsCertificateIfTheRenewalHasExpired() throws IOException {
    ServerProcess leader = servers.leader();
    try (KvAdmin ops =
        KvAdmin.withTimeout(Eventually.TIMEOUT, files.client(files.clients, "admin", "renewed"))) {
      assertThat(answers(ops, leader)).isTrue();
      files.expired("admin", "renewed");
      assertThat(answers(ops, leader)).isTrue();
    }
  }

  @Test
  void aClientKeepsItsCertificateIfTheRenewalHasAnUnusableKey() throws Exception {
    ServerProcess leader = servers.leader();
    try (KvAdmin ops =
        KvAdmin.withTimeout(Eventually.TIMEOUT, files.client(files.clients, "admin", "rekeyed"))) {
      assertThat(answers(ops, leader)).isTrue();
      files.selfSignWithP521("rekeyed");
      assertThat(answers(ops, leader)).isTrue();
    }
  }

  @Test
  void anAdminCommandReportsATlsFailureWithoutWaitingForItsTimeout() throws IOException {
    List<String> endpoints = List.of(servers.leader().endpoint());
    Duration forEver = Duration.ofDays(1);
    try (LeaderCalls expired = new LeaderCalls(endpoints, forEver, files.expired("admin", "job"));
        LeaderCalls distrusting =
            new LeaderCalls(endpoints, forEver, Tls.trusting(files.path("clients-ca.crt")));
        LeaderCalls missing = new LeaderCalls(endpoints, forEver, files.tls("absent"));
        LeaderCalls plain = new LeaderCalls(endpoints, forEver, null)) {
      assertThatThrownBy(() -> expired.call(KvAdmin::members))
          .hasMessageContaining("rejected this client's certificate");
      assertThatThrownBy(() -> distrusting.call(KvAdmin::members))
          .hasMessageContaining("certificate was rejected");
      assertThatThrownBy(() -> missing.call(KvAdmin::members)).hasMessageContaining("absent.crt");
      assertThatThrownBy(() -> plain.call(KvAdmin::members)).hasMessageContaining("requires TLS");
    }
  }

  @Test
  void aClientRejectsAServerCertificateFromAnUntrustedCa() throws IOException {
    files.trust("others-ca", Authority.create("others"));
    Tls trustsOthers = Tls.trusting(files.path("others-ca.crt"));
    assertNotConnected(trustsOthers.with(servers.admin.certificate(), servers.admin.key()));
  }

  @Test
  void theRaftPortAcceptsOnlyServerCertificates() throws IOException {
    ServerProcess leader = servers.leader();
    files.certify(files.peers, "client", "servers-client");
    files.certify(files.clients, "peer", "clients-peer");
    assertThat(letsIn(leader.raftPort(), "n1")).isTrue();
    // Reject the right CA with the wrong role, and the right role from the wrong CA.
    assertThat(letsIn(leader.raftPort(), "servers-client")).isFalse();
    assertThat(letsIn(leader.raftPort(), "clients-peer")).isFalse();
    assertThat(letsIn(leader.raftPort(), "ops")).isFalse();
    assertThat(letsIn(leader.clientPort(), "ops")).isTrue();
  }

  private static boolean letsIn(int port, String name) throws IOException {
    return Wire.letsIn(port, files.path(name + ".crt"), files.path(name + ".key"));
  }

  @Test
  void theHttpPortShowsTheStatusOnlyWithACertificateThatAllowsIt() throws IOException {
    files.client(files.clients, "read-only", "prometheus");
    files.client(Authority.create("clients"), "client", "forged");
    files
        .clients
        .certify("y", "https://example.com/", List.of(), Duration.ofHours(1))
        .write(files.path("y.crt"), files.path("y.key"));
    int port = servers.httpPort(servers.leader());

    for (String path : new String[] {"/metrics", "/status", "/cluster", "/"}) {
      assertThat(Wire.get(port, path, null, null)).startsWith("HTTP/1.1 403 ");
      assertThat(get(port, path, "y")).startsWith("HTTP/1.1 403 ");
      assertThat(get(port, path, "forged")).isEmpty();
      assertThat(get(port, path, "prometheus")).startsWith("HTTP/1.1 200 ");
    }
    assertThat(get(port, "/metrics", "prometheus")).contains("ratiskv_ready 1.0\n");
    assertThat(get(port, "/cluster", "ops")).contains("\"role\":\"leader\"");
    for (String path : new String[] {"/livez", "/readyz"}) {
      assertThat(Wire.get(port, path, null, null)).as("a probe").startsWith("HTTP/1.1 200 ");
    }
  }

  private static String get(int port, String path, String name) throws IOException {
    return Wire.get(port, path, files.path(name + ".crt"), files.path(name + ".key"));
  }

  /** The server closes a stalled handshake after 10 s, so a later response would prove nothing. */
  @Test
  void stalledHandshakesDoNotBlockTheHttpPort() throws IOException {
    int port = servers.httpPort(servers.leader());
    List<Socket> stalled = new ArrayList<>();
    try {
      // More than the port has threads, and fewer than it admits connections.
      for (int i = 0; i < 100; i++) {
        stalled.add(Wire.stall(port));
      }
      assertThat(Wire.get(port, "/livez", null, null)).startsWith("HTTP/1.1 200 ");
      for (Socket socket : stalled) {
        socket.setSoTimeout(1);
        assertThatThrownBy(() -> socket.getInputStream().read(), "a stalled handshake has ended")
            .isInstanceOf(SocketTimeoutException.class);
      }
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
    }
  }

  @Test
  void certificatesAndCasAreRotatedWithoutARestart() throws IOException {
    Authority next = Authority.create("clients, the next");
    ServerProcess leader = servers.leader();
    int port = leader.clientPort();
    int http = servers.httpPort(leader);
    try (KvClient before = servers.client(files.client(files.clients, "client", "writer"))) {
      before.put("shared/swap", "1");

      // First the servers trust both CAs, then only the new one.
      files.trust("clients-ca", files.clients, next);
      try (KvAdmin ops = KvAdmin.withTimeout(SHORT, files.client(next, "admin", "next-ops"))) {
        Eventually.until(
            "the new authority is trusted",
            () -> servers.all().stream().allMatch(server -> answers(ops, server)));
      }
      List<Wire> known = List.of(known(files.clients, "TLSv1.2"), known(files.clients, "TLSv1.3"));
      for (Wire wire : known) {
        assertThat(wire.letsIn(port)).isTrue();
      }
      files.trust("clients-ca", next);
      Eventually.until("the old authority is not trusted", () -> !letsIn(port, "ops"));
      // Java's client doesn't even present a certificate whose CA the port doesn't advertise.
      assertThat(get(http, "/status", "ops")).startsWith("HTTP/1.1 403");
      // Earlier TLS sessions are not resumed.
      for (Wire wire : known) {
        assertThat(wire.letsIn(port)).as("%s", wire).isFalse();
      }

      // Open connections end, and the client continues once it has a new certificate.
      Eventually.until("the open connection has ended", () -> !canRead(before));
      files.certify(next, "client", "writer");
      before.append("shared/swap", "2");

      // The server presents its new certificate on all ports.
      files.certify(files.peers, "peer", leader.id());
      byte[] shown = Files.readAllBytes(files.path(leader.id() + ".crt"));
      for (int each : new int[] {port, leader.raftPort(), http}) {
        Eventually.until(
            "port " + each + " shows the new certificate", () -> shows(each, "n1", shown));
      }
    } finally {
      files.trust("clients-ca", files.clients);
    }
    assertThat(servers.leadership()).isEqualTo(leadership);
  }

  private static boolean canRead(KvClient kv) {
    try {
      return kv.withTimeout(SHORT).get("shared/swap").valueAsString() != null;
    } catch (KvException e) {
      return false;
    }
  }

  /** Returns a client that resumes its TLS sessions. */
  private static Wire known(Authority authority, String protocol) throws IOException {
    String role = authority.equals(files.clients) ? "client" : "peer";
    files.certify(authority, role, "known");
    return new Wire(files.path("known.crt"), files.path("known.key"), protocol);
  }

  @Test
  void theRaftPortDoesNotResumeTlsSessionsOfACaThatIsNoLongerTrusted() throws IOException {
    int port = servers.leader().raftPort();
    Authority former = Authority.create("former servers");
    List<Wire> known = List.of(known(former, "TLSv1.2"), known(former, "TLSv1.3"));
    files.trust("peers-ca", files.peers, former);
    try {
      Eventually.until("the second authority is trusted", () -> letsIn(port, "known"));
      for (Wire wire : known) {
        assertThat(wire.letsIn(port)).isTrue();
      }
      files.trust("peers-ca", files.peers);
      Eventually.until("the second authority is not trusted", () -> !letsIn(port, "known"));
      for (Wire wire : known) {
        assertThat(wire.letsIn(port)).as("%s", wire).isFalse();
      }
    } finally {
      files.trust("peers-ca", files.peers);
    }
  }

  private static boolean answers(KvAdmin ops, ServerProcess server) {
    try {
      return !ops.status(server.endpoint()).server().isEmpty();
    } catch (KvException e) {
      return false;
    }
  }

  private static boolean shows(int port, String to, byte[] pem) throws Exception {
    try {
      byte[] der =
          Wire.shownTo(port, files.path(to + ".crt"), files.path(to + ".key")).getEncoded();
      return new String(pem, UTF_8)
          .replace("\n", "")
          .contains(Base64.getEncoder().encodeToString(der));
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void garbageOnEveryPortChangesNeitherTheLeaderNorTheTerm() throws IOException {
    long seed = TestSeed.next();
    System.out.println("garbage: -Dseed=" + seed);
    Random random = new Random(seed);
    for (ServerProcess server : servers.all()) {
      int http = servers.httpPort(server);
      for (int port : new int[] {server.clientPort(), server.raftPort(), http}) {
        Wire.send(port, "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(UTF_8));
        Wire.send(port, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(UTF_8));
        // The start of a handshake that claims more bytes than follow.
        Wire.send(port, new byte[] {0x16, 3, 1, (byte) 0xff, (byte) 0xff, 1});
        for (int i = 0; i < 3; i++) {
          byte[] bytes = new byte[random.nextInt(20_000)];
          random.nextBytes(bytes);
          Wire.send(port, bytes);
        }
      }
    }
    try (KvClient kv = servers.client(files.client(files.clients, "client", "writer"))) {
      kv.put("any", "after garbage");
    }
    assertThat(Wire.get(servers.httpPort(servers.leader()), "/livez", null, null))
        .contains("alive");
    assertThat(servers.leadership()).isEqualTo(leadership);
  }
}
