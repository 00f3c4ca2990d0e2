package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.AccessDeniedException;
import io.ratiskv.client.CallListener;
import io.ratiskv.client.Firewall;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Tls;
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
  private KvClient kv;

  @BeforeEach
  void connect(@TempDir Path folder) throws IOException {
    servers = new TlsServers(folder);
    files = servers.files;
    files.trust("own-ca", files.peers);
    files.certify(files.clients, "client", "writer");
    kv =
        LabNetwork.toleratingPauses(KvClient.builder())
            .endpoints(servers.all().stream().map(ServerProcess::endpoint).toList())
            .tls(
                Tls.trusting(files.path("own-ca.crt"))
                    .with(files.path("writer.crt"), files.path("writer.key")))
            .timeout(Eventually.TIMEOUT)
            .callListener((kind, end, nanos) -> {
              if (kind == CallListener.Kind.RENEW_LEASE && end == CallListener.End.DONE) {
                renewals.incrementAndGet();
              }
            })
            .build();
    kv.put("key", "before");
  }

  private Lease holdALease() {
    Lease lease = kv.lease(Duration.ofSeconds(12));
    // The handshakes start within a few seconds.
    Eventually.until("the lease is renewed twice", () -> renewals.get() >= 2);
    return lease;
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
    assertThatAFailoverNeedsNoHandshake(false);
  }

  /** The client's own timeouts are longer than the TTL. */
  @Test
  void aLeaseHolderLeavesAHungLeaderWhenAFollowerAnnouncesTheNext() throws IOException {
    assertThatAFailoverNeedsNoHandshake(true);
  }

  @Test
  void aLeaseHolderNeedsNoHandshakeEvenWhileItRejectsItsRenewedCertificate() throws IOException {
    files.expired("client", "writer");

    assertThatAFailoverNeedsNoHandshake(false);
  }

  private void assertThatAFailoverNeedsNoHandshake(boolean hangs) throws IOException {
    Mirror mirror = kv.mirror(KeyRange.prefix("key"));
    Lease lease = holdALease();
    ServerProcess leader = servers.leader();
    Authority unknown = Authority.create("unknown to the client");
    files.trust("peers-ca", files.peers, unknown);
    for (ServerProcess server : servers.all()) {
      files.certify(unknown, "peer", server.id());
    }
    for (ServerProcess server : servers.all()) {
      Eventually.until(
          "every new handshake of the client fails",
          () ->
              Wire.shownTo(server.clientPort(), files.path("ops.crt"), files.path("ops.key"))
                  .getIssuerX500Principal()
                  .equals(unknown.own().certificate().getSubjectX500Principal()));
    }

    if (hangs) {
      leader.pause();
    } else {
      leader.kill();
    }

    // The first of these renewals may still be the old leader's.
    int goal = renewals.get() + 2;
    Eventually.until(
        "the lease is renewed or lost", () -> renewals.get() >= goal || !lease.isHeld());
    assertThat(lease.isHeld()).isTrue();
    mirror.awaitVersion(kv.put("key", "after").version());
  }

  /** Removing a CA ends the same connections as the expiry of all old certificates does. */
  @Test
  void aChangeOfAllCasCostsNoLeaseEvenThroughARelay() throws IOException {
    Authority next = Authority.create("next");
    files.trust("own-ca", files.peers, next);
    files.trust("peers-ca", files.peers, next);
    files.trust("clients-ca", files.clients, next);
    ServerProcess leader = servers.leader();
    String relay =
        servers.all().stream().filter(each -> each != leader).findAny().orElseThrow().endpoint();
    try (KvClient relayed =
            Firewall.around(KvClient.builder(), files.tls("writer"), to -> !to.equals(relay))
                .endpoints(relay)
                .timeout(Eventually.TIMEOUT)
                .build();
        Lease relayedLease = relayed.lease(Duration.ofSeconds(6));
        Mirror mirror = relayed.mirror(KeyRange.prefix("key"))) {
      Lease lease = kv.lease(Duration.ofSeconds(6));
      files.certify(next, "client", "writer");
      for (ServerProcess server : servers.all()) {
        files.certify(next, "peer", server.id());
      }
      for (ServerProcess server : servers.all()) {
        Eventually.until(
            "the server shows its new certificate",
            () ->
                Wire.shownTo(server.clientPort(), files.path("ops.crt"), files.path("ops.key"))
                    .getIssuerX500Principal()
                    .equals(next.own().certificate().getSubjectX500Principal()));
      }

      files.trust("peers-ca", next);
      files.trust("clients-ca", next);

      int goal = renewals.get() + 6;
      Eventually.until(
          "the lease is renewed or lost", () -> renewals.get() >= goal || !lease.isHeld());
      assertThat(lease.isHeld()).isTrue();
      assertThat(relayedLease.isHeld()).isTrue();
      mirror.awaitVersion(kv.put("key", "after").version());
    }
  }

  @Test
  void theNextLeaderSeesTheCertificateThatTheClientHasAtTheFailover() throws IOException {
    var _ = holdALease();
    ServerProcess leader = servers.leader();
    files.certify(files.clients, "read-only", "writer");

    leader.kill();

    assertThatThrownBy(() -> kv.get("key")).isInstanceOf(AccessDeniedException.class);
  }
}
