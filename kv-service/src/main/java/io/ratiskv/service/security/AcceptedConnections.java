package io.ratiskv.service.security;

import io.ratiskv.protocol.Certificates;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes each accepted connection whose certificate a new handshake would reject. A chain is
 * verified again only after one of its certificates has expired, or a CA was removed. {@link #add}
 * is thread-safe; one thread calls the other methods.
 */
final class AcceptedConnections {
  private static final Logger LOG = LoggerFactory.getLogger(AcceptedConnections.class);

  private final Queue<Connection> open = new ConcurrentLinkedQueue<>();
  private List<X509Certificate> authorities = List.of();
  private @Nullable X509TrustManager trust;

  /** How often a CA was removed. */
  private volatile int removals;

  private static final class Connection {
    final Channel channel;

    /** The removals that the last verification of the chain is known to have seen. */
    int removals;

    /** When the chain was last known to be valid. */
    Instant verified = Instant.ofEpochMilli(System.currentTimeMillis());

    /** When the next certificate of the chain expires; null until the handshake is complete. */
    @Nullable Instant expiry;

    Connection(Channel channel, int removals) {
      this.channel = channel;
      this.removals = removals;
    }
  }

  /** Adds a connection before its handshake. */
  void add(Channel channel) {
    open.add(new Connection(channel, removals));
  }

  /** Sets the trusted CAs. Call it once new handshakes use them. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  void trust(List<X509Certificate> current) throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (X509Certificate authority : current) {
      store.setCertificateEntry(Integer.toString(store.size()), authority);
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    trust = (X509TrustManager) factory.getTrustManagers()[0];
    if (!current.containsAll(authorities)) {
      removals++;
    }
    authorities = current;
  }

  /** Closes the connections whose certificates are no longer valid, and forgets closed ones. */
  void check() {
    open.removeIf(connection -> !connection.channel.isOpen());
    // A fleet shares one certificate.
    Map<List<X509Certificate>, Boolean> verdicts = new HashMap<>();
    // Certificates are validated with this precision.
    Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
    for (Connection connection : open) {
      if (connection.expiry == null || isDue(connection, connection.expiry, now)) {
        check(connection, verdicts, now);
      }
    }
  }

  private void check(
      Connection connection, Map<List<X509Certificate>, Boolean> verdicts, Instant now) {
    ChannelHandlerContext context = connection.channel.pipeline().context(SslHandler.class);
    if (context == null
        || !(context.handler() instanceof SslHandler tls)
        || !tls.handshakeFuture().isSuccess()) {
      return;
    }
    List<X509Certificate> chain = chain(tls);
    if (isDue(connection, nextExpiry(chain, connection.verified), now)) {
      if (!chain.isEmpty() && !verdicts.computeIfAbsent(chain, this::verify)) {
        // This bypasses the handler of HTTP/2, which would wait for all calls to end.
        var _ = context.close();
        return;
      }
      connection.removals = removals;
      connection.verified = now;
    }
    connection.expiry = nextExpiry(chain, connection.verified);
  }

  private boolean isDue(Connection connection, Instant expiry, Instant now) {
    return connection.removals != removals || now.isAfter(expiry);
  }

  /** Returns the other side's certificates. On the HTTP port, it may have none. */
  private static List<X509Certificate> chain(SslHandler tls) {
    try {
      return Arrays.stream(tls.engine().getSession().getPeerCertificates())
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }

  private static Instant nextExpiry(List<X509Certificate> chain, Instant after) {
    return chain.stream()
        .map(certificate -> certificate.getNotAfter().toInstant())
        .filter(end -> !end.isBefore(after))
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  private boolean verify(List<X509Certificate> chain) {
    X509Certificate own = chain.get(0);
    try {
      Objects.requireNonNull(trust)
          .checkClientTrusted(
              chain.toArray(X509Certificate[]::new), own.getPublicKey().getAlgorithm());
      return true;
    } catch (CertificateException e) {
      LOG.info(
          "closing the connections of {}: their certificate {}",
          Principal.of(own).map(Principal::toString).orElse("a client without a role"),
          Certificates.dateProblem(own).orElse("no longer has a valid chain to a trusted CA"));
      return false;
    }
  }
}
