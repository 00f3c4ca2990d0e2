package io.ratiskv.ratis;

import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/** The TLS credentials of a port. Thread-safe. */
public interface PortTls {
  /** Returns this server's certificate and private key. */
  X509ExtendedKeyManager keys();

  /** Returns the trusted CAs; null if the other side needs no certificate. */
  @Nullable X509ExtendedTrustManager trust();

  /** Returns the context for accepting gRPC connections. */
  SslContext serverContext();

  /**
   * Closes an accepted connection once the other side's certificate has expired or lost its CA.
   * Call it before the handshake.
   */
  void closeWhenInvalid(Channel connection);

  /** Returns whether the other side of a connection has a certificate with the admin role. */
  boolean isAdmin(@Nullable SSLSession session);
}
