package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.internal.net.ClientTlsFiles;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The client's TLS configuration, as PEM files. Replaced files take effect for new connections, so
 * certificates can be rotated without a restart.
 *
 * @param authorities the trusted CA certificates; empty to use the JVM's default trust store
 * @param certificate the client certificate for mutual TLS, with any intermediate certificates;
 *     null for none
 * @param key the certificate's unencrypted private key, which may be in the same file; null if
 *     there is no certificate
 */
public record Tls(List<Path> authorities, @Nullable Path certificate, @Nullable Path key) {
  public Tls {
    authorities = List.copyOf(authorities);
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException(
          "a client certificate and its private key must be specified together");
    }
  }

  /** Creates a configuration with one CA file, or with the JVM's trust store if it is null. */
  public static Tls of(@Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
    return new Tls(authorities == null ? List.of() : List.of(authorities), certificate, key);
  }

  /** Creates a configuration that trusts the CAs in a file and has no client certificate. */
  public static Tls trusting(Path authorities) {
    return new Tls(List.of(authorities), null, null);
  }

  ClientTlsFiles files() {
    return new ClientTlsFiles(authorities, certificate, key);
  }

  /** Returns a copy that presents a client certificate, for mutual TLS. */
  public Tls with(Path ownCertificate, Path ownKey) {
    return new Tls(
        authorities,
        requireNonNull(ownCertificate, "ownCertificate"),
        requireNonNull(ownKey, "ownKey"));
  }
}
