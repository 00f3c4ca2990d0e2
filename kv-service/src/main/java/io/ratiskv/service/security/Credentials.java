package io.ratiskv.service.security;

import io.ratiskv.protocol.Pem;
import io.ratiskv.protocol.ShellQuoting;
import io.ratiskv.ratis.PortTls;
import io.ratiskv.service.security.CertificateCheck.Problem;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509KeyManager;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509TrustManager;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslSessionContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The key, certificate and trusted CAs of one TLS endpoint. When the files change, the next
 * handshake uses the new contents. An accepted connection stays open until the other side's
 * certificate expires or loses its CA.
 *
 * <p>A new certificate replaces the previous one only if it passes its {@link CertificateCheck}.
 * The problems that the first certificate has are only logged, because they may not matter: a
 * single server never connects to another. A certificate that has expired or lost its CA is not
 * worth keeping, so it is replaced anyway. But a certificate that does not match the private key is
 * never used, and one with valid dates is never exchanged for one with invalid dates.
 *
 * <p>Each CA file is loaded independently of all other files, because removing a CA revokes access.
 */
public final class Credentials implements PortTls {
  /** How long a TLS session can be resumed without verifying the certificate again. */
  private static final int SESSION_SECONDS = 1;

  /** A certificate counts as expired this early, so that it is replaced before handshakes fail. */
  private static final int EXPIRY_MARGIN_SECONDS = 2;

  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

  private static final String TICKETS = "jdk.tls.server.enableSessionTicketExtension";

  static {
    // Disable session tickets, which would be accepted for days even if their CA is no longer
    // trusted. gRPC's Netty issues them with TLS 1.3 by default, and reads this property once. The
    // JDK reads it too, so restore it for an application that embeds this server.
    String before = System.setProperty(TICKETS, "false");
    try {
      MethodHandles.lookup().ensureInitialized(ReferenceCountedOpenSslContext.class);
    } catch (IllegalAccessException e) {
      throw new ExceptionInInitializerError(e);
    } finally {
      restoreTickets(before);
    }
  }

  private static void restoreTickets(@Nullable String before) {
    if (before == null) {
      System.clearProperty(TICKETS);
    } else {
      System.setProperty(TICKETS, before);
    }
  }

  private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
  private final @Nullable AdvancedTlsX509TrustManager trust;
  private final SslContext listening;
  private final AcceptedConnections accepted = new AcceptedConnections();
  private final CertificateCheck check;
  private final FileWatch<Loaded> own;
  private final List<FileWatch<List<X509Certificate>>> authorities = new ArrayList<>();

  /** Whether the certificate's file is also a CA file, as for a shared self-signed certificate. */
  private final boolean trustsItself;

  /** What {@link #trust} was last given. Confined to the polling thread. */
  private List<X509Certificate> trusted = List.of();

  /**
   * The certificate in use.
   *
   * @param tolerated the problems that every certificate since the start has had
   * @param isSound whether it had no other problems when it was loaded
   */
  private record Loaded(
      Pem.Identity identity, Instant validUntil, Set<Problem> tolerated, boolean isSound) {
    X509Certificate certificate() {
      return identity.chain().get(0);
    }
  }

  /**
   * Loads the certificates and the key.
   *
   * @param alsoTrusted additional CA files; if there is no CA at all, the remote side needs no
   *     certificate
   * @param peersOnly whether only certificates with the role {@link Role#PEER} are accepted
   * @throws IOException if a file is unusable; the message names it
   */
  Credentials(TlsFiles files, List<Path> alsoTrusted, boolean peersOnly, CertificateCheck check)
      throws IOException {
    this.check = check;
    List<Path> caFiles = new ArrayList<>(alsoTrusted);
    if (files.trusted() != null) {
      caFiles.add(0, files.trusted());
    }
    trust = caFiles.isEmpty() ? null : trust(peersOnly);
    // Build the context before loading the CAs. Otherwise the port would keep advertising the
    // initial CAs, and a client with a certificate from a newer CA would not present it.
    listening = listening(keys, trust);
    List<Path> all = new ArrayList<>(check.caFiles());
    all.add(files.certificate());
    all.add(files.key());
    own = new FileWatch<>("certificates", all, previous -> read(files, previous));
    for (Path file : caFiles) {
      authorities.add(
          new FileWatch<>("the CAs in " + file, List.of(file), previous -> Pem.certificates(file)));
    }
    trustsItself = caFiles.contains(files.certificate());
    updateTrust();
  }

  private void updateTrust() throws IOException {
    List<X509Certificate> current = new ArrayList<>();
    authorities.forEach(file -> current.addAll(file.content()));
    if (trustsItself) {
      // After a rejected renewal, the file no longer has the certificate that the servers present.
      current.add(own.content().certificate());
    }
    if (trust != null && !current.equals(trusted)) {
      try {
        trust.updateTrustCredentials(current.toArray(X509Certificate[]::new));
        accepted.trust(current);
      } catch (GeneralSecurityException e) {
        throw new IOException("cannot load the CA certificates: " + e.getMessage(), e);
      }
      trusted = current;
    }
  }

  private static AdvancedTlsX509TrustManager trust(boolean peersOnly) throws IOException {
    try {
      return AdvancedTlsX509TrustManager.newBuilder()
          .setSslSocketAndEnginePeerVerifier(new RoleCheck(peersOnly))
          .build();
    } catch (CertificateException e) {
      throw new IOException("this JVM cannot verify certificates: " + e.getMessage(), e);
    }
  }

  /** Checks the role in a certificate whose chain has already been verified. */
  private record RoleCheck(boolean peersOnly)
      implements AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier {
    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      if (peersOnly
          && Principal.of(chain[0]).filter(found -> found.role() == Role.PEER).isEmpty()) {
        throw new CertificateException("not a server certificate: it does not have the peer role");
      }
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      throw new CertificateException("only SSLEngine connections are supported");
    }
  }

  /** Builds the server context. Resumption is disabled, so each handshake verifies certificates. */
  private static SslContext listening(X509ExtendedKeyManager keys, @Nullable TrustManager trust)
      throws SSLException {
    SslContextBuilder builder =
        GrpcSslContexts.configure(
                SslContextBuilder.forServer(JdkTls.IS_USED ? JdkTls.withoutResumption(keys) : keys))
            .sessionTimeout(SESSION_SECONDS);
    if (trust != null) {
      builder.trustManager(trust).clientAuth(ClientAuth.REQUIRE);
    }
    SslContext context = JdkTls.IS_USED ? buildWithoutTickets(builder) : builder.build();
    if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
      sessions.setSessionCacheEnabled(false);
    }
    return context;
  }

  /** The JDK reads the property whenever it creates a context. */
  private static SslContext buildWithoutTickets(SslContextBuilder builder) throws SSLException {
    synchronized (Credentials.class) {
      String before = System.setProperty(TICKETS, "false");
      try {
        return builder.build();
      } finally {
        restoreTickets(before);
      }
    }
  }

  /** Loads the files for all future handshakes, and returns this endpoint's certificate. */
  private Loaded read(TlsFiles files, @Nullable Loaded previous) throws IOException {
    Pem.Identity identity = identity(files);
    Loaded loaded = validate(files.certificate(), identity, previous);
    keys.updateIdentityCredentials(
        identity.chain().toArray(X509Certificate[]::new), identity.key());
    X509Certificate certificate = identity.chain().get(0);
    LOG.info(
        "using certificate {} of {}, valid until {}",
        files.certificate(),
        Principal.of(certificate).map(Principal::toString).orElse("no role"),
        loaded.validUntil());
    return loaded;
  }

  /** Throws if an identity must not replace the previous one. */
  private Loaded validate(Path file, Pem.Identity identity, @Nullable Loaded previous)
      throws IOException {
    CertificateCheck.Result result = check.check(identity);
    Set<Problem> tolerated = new HashSet<>(result.problems().keySet());
    if (previous != null) {
      tolerated.retainAll(previous.tolerated());
      // A certificate that was loaded too early has become valid since.
      tolerated.retainAll(check.check(previous.identity()).problems().keySet());
    }
    boolean isSound = tolerated.size() == result.problems().size();
    if (!result.problems().isEmpty()) {
      String problems =
          "the certificate " + file + " " + String.join(", and ", result.problems().values());
      if (!isSound && previous != null && isBetter(previous, result.problems().keySet())) {
        throw new IOException(problems);
      }
      LOG.warn("{}: other servers or clients may reject it", problems);
    }
    return new Loaded(identity, result.validUntil(), tolerated, isSound);
  }

  /** Returns whether the certificate in use is better than one with these problems. */
  private boolean isBetter(Loaded previous, Set<Problem> problems) throws IOException {
    Set<Problem> present = check.check(previous.identity()).problems().keySet();
    if (present.containsAll(problems)) {
      return false;
    }
    if (problems.contains(Problem.DATES)) {
      return !present.contains(Problem.DATES);
    }
    Instant end = previous.certificate().getNotAfter().toInstant();
    return end.isAfter(Instant.now().plusSeconds(EXPIRY_MARGIN_SECONDS))
        && !present.contains(Problem.ISSUER_DATES)
        && (!present.contains(Problem.UNTRUSTED)
            || previous.tolerated().contains(Problem.UNTRUSTED));
  }

  /**
   * Loads the key and certificate. Rejects a world-readable key, but accepts a group-readable one,
   * because some hosts grant access to keys through a group.
   */
  private static Pem.Identity identity(TlsFiles files) throws IOException {
    Path key = files.key();
    if (Files.isRegularFile(key)
        && key.getFileSystem().supportedFileAttributeViews().contains("posix")
        && Files.getPosixFilePermissions(key).contains(PosixFilePermission.OTHERS_READ)) {
      throw new IOException(
          "the private key "
              + key
              + " is world-readable; run: chmod 600 "
              + ShellQuoting.quote(key.toString()));
    }
    return Pem.identity(files.certificate(), key);
  }

  /** Reloads the files if they have changed, and closes connections that are no longer valid. */
  void reload() {
    authorities.forEach(FileWatch::poll);
    own.poll();
    try {
      updateTrust();
    } catch (IOException e) {
      LOG.warn("{}; keeping the previous version", e.getMessage());
    }
    accepted.check();
  }

  /** Returns when this endpoint's certificate, or the first of its issuers, expires. */
  public Instant validUntil() {
    return own.content().validUntil();
  }

  /**
   * Returns whether the last change of the files was rejected, or made the certificate unusable.
   */
  public boolean hasReloadFailed() {
    return own.hasFailed()
        || !own.content().isSound()
        || authorities.stream().anyMatch(FileWatch::hasFailed);
  }

  @Override
  public X509ExtendedKeyManager keys() {
    return keys;
  }

  @Override
  public @Nullable X509ExtendedTrustManager trust() {
    return trust;
  }

  @Override
  public SslContext serverContext() {
    return listening;
  }

  @Override
  public void closeWhenInvalid(Channel connection) {
    if (trust != null) {
      accepted.add(connection);
    }
  }

  @Override
  public boolean isAdmin(@Nullable SSLSession session) {
    return Principal.ofSession(session).filter(caller -> caller.role() == Role.ADMIN).isPresent();
  }

  /** Creates a TLS context for outgoing gRPC connections to other servers. */
  public SslContext asking() {
    try {
      return GrpcSslContexts.configure(SslContextBuilder.forClient())
          .keyManager(keys)
          .trustManager(trust)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("cannot use the certificates for TLS", e);
    }
  }

  /**
   * Creates a context for the JDK's TLS implementation, and disables its session tickets for the
   * whole JVM. The caller decides whether a client certificate is required.
   */
  public SSLContext jdkContext() {
    synchronized (Credentials.class) {
      System.setProperty(TICKETS, "false");
    }
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {JdkTls.withoutResumption(keys)},
          trust == null ? new TrustManager[0] : new TrustManager[] {trust},
          null);
      context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support TLS", e);
    }
  }
}
