package io.ratiskv.service.security;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The security settings of a server.
 *
 * @param clients for the port for clients; null: plain text. With authorities, clients need a
 *     certificate
 * @param peers for connections between servers, which always need certificates; null: plain text
 * @param rules the file with the access rules; null: every client may use all keys
 * @param plainTextAllowed whether ports without certificates may listen on other addresses than
 *     loopback
 */
public record SecurityConfig(
    @Nullable TlsFiles clients,
    @Nullable TlsFiles peers,
    @Nullable Path rules,
    boolean plainTextAllowed,
    ClientLimits limits) {
  /** Plain text on the loopback address. */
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

  /** Whether clients need certificates. */
  public boolean knowsClients() {
    return clients != null && clients.trusted() != null;
  }
}
