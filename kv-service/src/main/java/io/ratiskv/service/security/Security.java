package io.ratiskv.service.security;

import io.ratiskv.statemachine.runtime.TaskThread;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates and access rules of one server. Changed files are reloaded within a second. */
public final class Security implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Security.class);
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private final SecurityConfig config;
  private final @Nullable Credentials clients;
  private final @Nullable Credentials peers;
  private final @Nullable Credentials asking;
  private final FileWatch<AccessRules> rules;
  private final RecentDigests digests = new RecentDigests();
  private final TaskThread watch = new TaskThread("kv-certificates");

  private Security(SecurityConfig config, List<String> clientHosts, List<String> peerHosts)
      throws IOException {
    this.config = config;
    TlsFiles ofClients = config.clients();
    TlsFiles ofPeers = config.peers();
    // A certificate that serves both ports must suit both, so that they keep or replace it
    // together.
    boolean isShared =
        ofClients != null
            && ofPeers != null
            && ofClients.certificate().equals(ofPeers.certificate());
    CertificateCheck peerCheck =
        new CertificateCheck(
            caFiles(ofPeers), isShared ? union(clientHosts, peerHosts) : peerHosts, true);
    CertificateCheck clientCheck =
        isShared
            ? peerCheck
            : new CertificateCheck(
                union(caFiles(ofClients), caFiles(ofPeers)),
                clientHosts,
                ofPeers == null && config.knowsClients());
    // Servers also connect to the client port, with their peer certificates, so trust the peer CA.
    clients =
        ofClients == null
            ? null
            : new Credentials(
                ofClients,
                config.knowsClients() ? caFiles(ofPeers) : List.of(),
                false,
                clientCheck);
    peers = ofPeers == null ? null : new Credentials(ofPeers, List.of(), true, peerCheck);
    asking =
        ofClients == null
            ? null
            : asking(ofClients, ofPeers, ofPeers == null ? clientCheck : peerCheck);
    Path file = config.rules();
    rules =
        new FileWatch<>(
            "access rules",
            file == null ? List.of() : List.of(file),
            previous -> file == null ? AccessRules.OPEN : AccessRules.read(file));
    digests.add(rules.content().digest(), System.nanoTime());
  }

  /** Loads all files and starts watching them. An exception names the unusable file and why. */
  public static Security open(SecurityConfig config) throws IOException {
    return watched(new Security(config, List.of(), List.of()));
  }

  /**
   * Like {@link #open(SecurityConfig)}, and checks that the certificates cover the server's hosts.
   */
  public static Security open(SecurityConfig config, String clientHost, String peerHost)
      throws IOException {
    return watched(new Security(config, List.of(clientHost), List.of(peerHost)));
  }

  private static Security watched(Security security) {
    SecurityConfig config = security.config;
    if (config.clients() != null && !config.knowsClients()) {
      LOG.warn(
          "clients need no certificate: anyone who can connect can read and modify all data. To"
              + " require certificates, specify a CA with --tls-ca");
    }
    var _ =
        security.watch.scheduleWithFixedDelay(
            security::reload, PERIOD.toMillis(), PERIOD.toMillis(), TimeUnit.MILLISECONDS);
    return security;
  }

  /** Loads the credentials for connecting to the client ports of other servers. */
  private static Credentials asking(
      TlsFiles ofClients, @Nullable TlsFiles ofPeers, CertificateCheck check) throws IOException {
    List<Path> caFiles = new ArrayList<>(caFiles(ofClients));
    caFiles.addAll(caFiles(ofPeers));
    if (caFiles.isEmpty()) {
      // No CA is configured: trust only this server's own certificate.
      caFiles.add(ofClients.certificate());
    }
    TlsFiles own = ofPeers == null ? ofClients : ofPeers;
    return new Credentials(new TlsFiles(own.certificate(), own.key(), null), caFiles, false, check);
  }

  private static <T> List<T> union(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }

  private static List<Path> caFiles(@Nullable TlsFiles files) {
    return files == null || files.trusted() == null ? List.of() : List.of(files.trusted());
  }

  private void reload() {
    Stream.of(clients, peers, asking).filter(Objects::nonNull).forEach(Credentials::reload);
    rules.poll();
    digests.add(rules.content().digest(), System.nanoTime());
  }

  public SecurityConfig config() {
    return config;
  }

  /** Returns the credentials of the client port and the HTTP port; null for plaintext. */
  public @Nullable Credentials clients() {
    return clients;
  }

  /** Returns the credentials of the peer port; null for plaintext. */
  public @Nullable Credentials peers() {
    return peers;
  }

  /** Returns the credentials for connecting to other servers' client ports; null for plaintext. */
  public @Nullable Credentials asking() {
    return asking;
  }

  /** Returns the current access rules. */
  public AccessRules rules() {
    return rules.content();
  }

  /** Returns the digests of the rules of the last minute. The last is that of the current ones. */
  public List<Long> rulesDigests() {
    return digests.list();
  }

  /** Returns whether the rules file is invalid, so that an earlier version is still in effect. */
  public boolean hasRulesReloadFailed() {
    return rules.hasFailed();
  }

  @Override
  public void close() {
    watch.shutdownNow();
  }
}
