package io.ratiskv.service.security;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The security settings of a server.
 *
 * @param clients the TLS files of the client port; null for plaintext. If they include a CA,
 *     clients need a certificate
 * @param peers the TLS files for peer connections, which always use mutual TLS; null for plaintext
 * @param rules the file with the access rules; null: every client may use all keys
 * @param plainTextAllowed whether unauthenticated ports may listen on non-loopback addresses
 */
public record SecurityConfig(
    @Nullable TlsFiles clients,
    @Nullable TlsFiles peers,
    @Nullable Path rules,
    boolean plainTextAllowed,
    ClientLimits limits) {
  /** No TLS and no access rules, which is allowed on loopback addresses only. */
  public static final SecurityConfig NONE =
      new SecurityConfig(null, null, null, false, ClientLimits.DEFAULT);

  public SecurityConfig {
    if (peers != null && peers.trusted() == null) {
      throw new IllegalArgumentException(
          "peer connections require mutual TLS: specify the CA with --peer-tls-ca");
    }
    if (rules != null && (clients == null || clients.trusted() == null)) {
      throw new IllegalArgumentException(
          "access rules require client certificates: specify the CA with --tls-ca");
    }
  }

  /** Returns whether clients must present a certificate. */
  public boolean knowsClients() {
    return clients != null && clients.trusted() != null;
  }
}
