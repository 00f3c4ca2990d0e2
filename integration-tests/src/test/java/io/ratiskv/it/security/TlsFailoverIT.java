package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a client with mutual TLS and a lease uses its standby connections. */
@Slow
class TlsFailoverIT {
  private final AtomicInteger renewals = new AtomicInteger();
  private TlsServers servers;
  private TlsFolder files;
  private ServerProcess leader;
  private KvClient kv;
  private Lease lease;

  @BeforeEach
  void holdALease(@TempDir Path folder) throws IOException {
    servers = new TlsServers(folder);
    files = servers.files;
    leader = servers.leader();
    kv =
        KvClient.builder()
            .endpoints(servers.all().stream().map(ServerProcess::endpoint).toList())
            .tls(files.client(files.clients, "client", "writer"))
            .timeout(Eventually.TIMEOUT)
            .callListener(
                (kind, end, nanos) -> {
                  if (kind == CallListener.Kind.RENEW_LEASE && end == CallListener.End.DONE) {
                    renewals.incrementAndGet();
                  }
                })
            .build();
    kv.put("key", "before");
    lease = kv.lease(Duration.ofSeconds(12));
    // The first renewal starts the handshakes.
    Eventually.until("the lease is renewed twice", () -> renewals.get() >= 2);
  }

  @AfterEach
  void stop() {
    try {
      kv.close();
    } finally {
      servers.close();
    }
  }

  @Test
  void aLeaseHolderReachesTheNextLeaderWithoutAHandshake() throws IOException {
    files.trust("clients-ca", Authority.create("others"));
    for (ServerProcess server : servers.all()) {
      Eventually.until(
          "every new handshake fails",
          () ->
              !Wire.letsIn(
                  server.clientPort(), files.path("writer.crt"), files.path("writer.key")));
    }

    leader.kill();

    kv.put("key", "after");
    int before = renewals.get();
    Eventually.until("the new leader renews the lease", () -> renewals.get() > before);
    assertThat(lease.isHeld()).isTrue();
  }

  @Test
  void theNextLeaderSeesTheCertificateThatTheClientHasAtTheFailover() throws IOException {
    files.certify(files.clients, "read-only", "writer");

    leader.kill();

    assertThatThrownBy(() -> kv.get("key")).isInstanceOf(AccessDeniedException.class);
  }
}
