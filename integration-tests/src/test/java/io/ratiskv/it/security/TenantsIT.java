package io.ratiskv.it.security;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Outcome;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests one server whose tenants share a rule, and each have a rate limit. */
@Slow
class TenantsIT {
  private static final int RATE = 100;
  private static final int CONNECTIONS = 16;
  private static final Duration TTL = Duration.ofSeconds(4);

  @TempDir static Path folder;

  private static TlsFolder files;
  private static Member self;
  private static int http;
  private static KvServer server;

  private final AtomicInteger renewals = new AtomicInteger();

  @BeforeAll
  static void start() throws IOException {
    files = new TlsFolder(folder);
    Path rules = Files.writeString(files.path("rules"), "client/* read,write t/{name}/\n");
    SecurityConfig tls = files.server("n1", rules);
    self = Member.of("n1", "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
    http = FreePorts.next();
    ClientLimits limits = new ClientLimits(CONNECTIONS, 100, RATE);
    server =
        KvServer.start(
            ServerConfig.builder("kv", "n1", List.of(self), folder.resolve("n1"))
                .http(new Member.Endpoint("127.0.0.1", http))
                .security(new SecurityConfig(tls.clients(), tls.peers(), rules, false, limits))
                .build(),
            (reason, message, cause) -> {
              throw new AssertionError(message, cause);
            });
    Eventually.until("the server is ready", () -> server.status().now().getReady());
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  private KvClient client(Tls tls) {
    return KvClient.builder()
        .endpoints(self.client().toString())
        .tls(tls)
        .timeout(Eventually.TIMEOUT)
        .callListener((kind, end, nanos) -> {
          if (kind == CallListener.Kind.RENEW_LEASE && end == CallListener.End.DONE) {
            renewals.incrementAndGet();
          }
        })
        .build();
  }

  private void assertIsRenewed(Lease lease) {
    int goal = renewals.get() + 4;
    Eventually.until(
        "the lease is renewed or lost", () -> renewals.get() >= goal || !lease.isHeld());
    assertThat(lease.isHeld()).isTrue();
  }

  private static String get(String path, String name) throws IOException {
    return Wire.get(http, path, files.path(name + ".crt"), files.path(name + ".key"));
  }

  private static SSLSocket connect(String name, int port) throws IOException {
    return new Wire(files.path(name + ".crt"), files.path(name + ".key"), "TLSv1.2").connect(port);
  }

  /** Reads until the server closes the connection, and fails if the server only falls silent. */
  private static void awaitEnd(SSLSocket socket) throws IOException {
    try {
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (SSLException | SocketException e) {
      assertThat(e).hasMessageNotContaining("timed out");
    }
  }

  @Test
  void aFloodOfPutsKeepsToTheRateLimitAndCostsNoLease() throws IOException {
    Tls tls = files.client(files.clients, "client", "flood");
    AtomicInteger applied = new AtomicInteger();
    long start = System.nanoTime();
    try (KvClient one = client(tls);
        KvClient two = client(tls)) {
      Lease lease = one.lease(TTL);
      for (int i = 0; i < 10_000; i++) {
        for (KvClient kv : List.of(one, two)) {
          var _ =
              kv.withTimeout(Duration.ofSeconds(6))
                  .async()
                  .put("t/flood/" + i, "v")
                  .thenRun(applied::incrementAndGet);
        }
      }
      assertThatThrownBy(() -> one.withTimeout(Duration.ofSeconds(1)).put("t/flood/last", "v"))
          .hasMessageContaining("max-requests-per-second");

      assertIsRenewed(lease);

      long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
      assertThat((long) applied.get()).isBetween((long) RATE, (seconds + 4) * RATE);
    }
  }

  @Test
  void aTenantThatLeaksConnectionsLocksOutNeitherAnotherTenantNorAnAdmin() throws IOException {
    Tls tls = files.client(files.clients, "client", "leak");
    List<KvClient> leaked = new ArrayList<>();
    try {
      for (int i = 0; i < CONNECTIONS; i++) {
        leaked.add(client(tls));
        leaked.get(i).get("t/leak/k");
      }
      try (KvClient excess = client(tls)) {
        assertThatThrownBy(() -> excess.withTimeout(Duration.ofSeconds(1)).get("t/leak/k"))
            .isInstanceOf(KvException.class);
      }

      try (KvClient other = client(files.client(files.clients, "client", "other"));
          KvClient admin = client(files.client(files.clients, "admin", "alice"))) {
        other.put("t/other/k", "v");
        assertThat(admin.get("t/other/k").valueAsString()).isEqualTo("v");
      }
    } finally {
      leaked.forEach(KvClient::close);
    }
  }

  @Test
  void aTenantsSlowUploadsLeaveAnotherTenantItsHttpRequests() throws IOException {
    files.certify(files.clients, "client", "slow");
    files.certify(files.clients, "client", "quick");
    Wire slow = new Wire(files.path("slow.crt"), files.path("slow.key"), "TLSv1.3");
    String head =
        "PUT /kv/t/slow/k HTTP/1.1\r\nHost: here\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n";
    List<SSLSocket> uploads = new ArrayList<>();
    try {
      for (int i = 0; i < 64; i++) {
        SSLSocket upload = slow.connect(http);
        uploads.add(upload);
        upload.getOutputStream().write(head.getBytes(US_ASCII));
        assertThat(upload.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
      }

      assertThat(get("/kv/t/slow/k", "slow")).contains("too many requests are in progress");
      // This server has no data API, which only a request that was admitted finds out.
      assertThat(get("/kv/t/quick/k", "quick")).contains("does not serve the data API");
    } finally {
      for (SSLSocket upload : uploads) {
        upload.close();
      }
    }
  }

  @Test
  void aMonitorGetsTheStatusAndTheMetricsButNoKey() throws IOException {
    Tls tls = files.client(files.clients, "monitor", "prometheus");
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT, tls);
        KvClient kv = client(tls)) {
      assertThat(admin.status(self.client().toString()).rulesDigests()).hasSize(1);
      assertThatThrownBy(() -> kv.get("t/prometheus/k")).isInstanceOf(AccessDeniedException.class);
    }
    assertThat(get("/metrics", "prometheus")).contains("ratiskv_access_rules_digest");
  }

  @Test
  void connectionsEndWhenTheirCertificateExpiresAndARenewedClientKeepsItsLease()
      throws IOException {
    files.certify(files.clients, "client", "renewed", Duration.ofSeconds(5));
    files.certify(files.clients, "client", "expired", Duration.ofSeconds(5));
    files.certify(files.peers, "peer", "old", Duration.ofSeconds(5));
    try (KvClient renewed = client(files.tls("renewed"));
        KvClient expired = client(files.tls("expired"));
        SSLSocket toHttp = connect("expired", http);
        SSLSocket toPeers = connect("old", self.raft().port())) {
      expired.put("t/expired/k", "v");
      Lease lease = renewed.lease(TTL);
      files.certify(files.clients, "client", "renewed");
      // Without this preface of HTTP/2, the handshake timeout would close the connection.
      toPeers.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
      toPeers.getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});

      awaitEnd(toPeers);
      awaitEnd(toHttp);

      assertIsRenewed(lease);
      assertThatThrownBy(() -> expired.withTimeout(Duration.ofSeconds(1)).put("t/expired/k", "w"))
          .isInstanceOfSatisfying(
              KvException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }
  }

  @Test
  void theHttpPortRefusesRenegotiation() throws IOException {
    files.certify(files.clients, "client", "twice");
    try (SSLSocket socket = connect("twice", http)) {
      socket.startHandshake();
      assertThatThrownBy(() -> socket.getInputStream().read()).isInstanceOf(SSLException.class);
    }
  }
}
