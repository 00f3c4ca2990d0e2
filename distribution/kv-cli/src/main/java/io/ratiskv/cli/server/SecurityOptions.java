package io.ratiskv.cli.server;

import io.ratiskv.cli.config.Setting;
import io.ratiskv.cli.connection.TlsOptions;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A server's options for TLS, access rules and client limits. */
@Setting
final class SecurityOptions {
  @Mixin private TlsOptions clients = new TlsOptions();

  @Option(
      names = "--peer-tls-cert",
      paramLabel = "FILE",
      description = "This server's certificate for peer connections; must have the peer role.")
  private @Nullable Path peerCertificate;

  @Option(
      names = "--peer-tls-key",
      paramLabel = "FILE",
      description = "PEM private key for --peer-tls-cert, readable only by its owner.")
  private @Nullable Path peerKey;

  @Option(
      names = "--peer-tls-ca",
      paramLabel = "FILE",
      description = "CA certificates for verifying other servers.")
  private @Nullable Path peerAuthorities;

  @Option(
      names = "--access-rules",
      paramLabel = "FILE",
      description = "Access control rules for keys. Required with --tls-ca.")
  private @Nullable Path rules;

  @Option(
      names = "--insecure-plain-text",
      description =
          "Allow plaintext on non-loopback addresses. Anyone who can reach them can read and"
              + " modify all data.")
  private boolean plainText;

  @Option(
      names = "--max-connections",
      paramLabel = "NUMBER",
      defaultValue = "10000",
      description =
          "Maximum number of client connections, from 1 to 1000000. Default: ${DEFAULT-VALUE}.")
  private int connections;

  @Option(
      names = "--max-clients-per-principal",
      paramLabel = "NUMBER",
      defaultValue = "1000",
      description =
          "Maximum number of clients, scans and watches per principal (the role and name in a"
              + " certificate), from 1 to 1000000. Default: ${DEFAULT-VALUE}.")
  private int clientsPerPrincipal;

  @Option(
      names = "--max-requests-per-second",
      paramLabel = "NUMBER",
      defaultValue = "0",
      description =
          "Maximum requests per second per principal, up to 1000000; each operation of a batch"
              + " and each key of a read counts. 0 means unlimited. Default: ${DEFAULT-VALUE}.")
  private int requestsPerSecond;

  /**
   * Returns the security configuration.
   *
   * @throws IllegalArgumentException if the options are inconsistent or out of range
   */
  SecurityConfig config() {
    TlsFiles ofClients =
        TlsOptions.files("tls", clients.certificate(), clients.key(), clients.authorities());
    TlsFiles ofPeers = TlsOptions.files("peer-tls", peerCertificate, peerKey, peerAuthorities);
    // Neither a backup nor the cluster carries the rules, so a default would open a new host.
    if (clients.authorities() != null && rules == null) {
      throw new IllegalArgumentException(
          "--tls-ca requires --access-rules. " + AccessRules.MISSING_FILE_ADVICE);
    }
    return new SecurityConfig(
        ofClients,
        ofPeers,
        rules,
        plainText,
        new ClientLimits(connections, clientsPerPrincipal, requestsPerSecond));
  }

  /** Appends the command-line options that reproduce this security configuration. */
  static void addWords(List<String> words, SecurityConfig security) {
    add(words, "--tls", security.clients());
    add(words, "--peer-tls", security.peers());
    ServerOptions.add(words, "--access-rules", security.rules(), "");
    if (security.plainTextAllowed()) {
      words.add("--insecure-plain-text");
    }
    ClientLimits limits = security.limits();
    ClientLimits usual = ClientLimits.DEFAULT;
    ServerOptions.add(words, "--max-connections", limits.connections(), usual.connections());
    ServerOptions.add(words, "--max-clients-per-principal", limits.streams(), usual.streams());
    ServerOptions.add(
        words, "--max-requests-per-second", limits.requestsPerSecond(), usual.requestsPerSecond());
  }

  private static void add(List<String> words, String prefix, @Nullable TlsFiles files) {
    if (files != null) {
      ServerOptions.add(words, prefix + "-cert", files.certificate(), "");
      ServerOptions.add(words, prefix + "-key", files.key(), "");
      ServerOptions.add(words, prefix + "-ca", files.trusted(), "");
    }
  }
}
