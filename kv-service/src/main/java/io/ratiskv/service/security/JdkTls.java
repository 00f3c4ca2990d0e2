package io.ratiskv.service.security;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.apache.ratis.thirdparty.com.google.common.base.Throwables;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Makes the JDK's TLS behave like Netty's native library, for a server that cannot load that
 * library. Thread-safe.
 */
final class JdkTls {
  private static final Set<Integer> CURVE_BITS = Set.of(256, 384);

  /** The cipher suite of an engine until its first handshake is complete. */
  private static final String NO_CIPHER_SUITE = "SSL_NULL_WITH_NULL_NULL";

  /** Whether the servers in this JVM use the JDK's TLS on their client and peer ports. */
  static final boolean IS_USED = !OpenSsl.isAvailable();

  static {
    if (IS_USED) {
      LoggerFactory.getLogger(JdkTls.class)
          .warn(
              "Using the JDK's slower TLS, because the native TLS library cannot be loaded: {}."
                  + " The library needs glibc on Linux, and java.io.tmpdir ({}) must allow"
                  + " executable files",
              reason(OpenSsl.unavailabilityCause()),
              System.getProperty("java.io.tmpdir"));
    }
  }

  private JdkTls() {}

  /** Netty tries several names. The first attempt's innermost failure has the system's message. */
  private static String reason(Throwable failure) {
    Throwable attempt = failure.getSuppressed().length > 0 ? failure.getSuppressed()[0] : failure;
    return String.valueOf(Throwables.getRootCause(attempt).getMessage());
  }

  /**
   * Returns why other servers and clients with the native library would reject a key that the JDK
   * can use. The text continues "the certificate …".
   */
  static Optional<String> keyProblem(PublicKey key) {
    boolean isPortable =
        key instanceof ECPublicKey curve
            ? CURVE_BITS.contains(curve.getParams().getCurve().getField().getFieldSize())
            : key.getAlgorithm().equals("RSA");
    return !IS_USED || isPortable
        ? Optional.empty()
        : Optional.of(
            "has a key that the native TLS provider cannot use; use P-256, P-384, or RSA with 2048"
                + " to 4096 bits");
  }

  /**
   * Returns keys for a server context that resumes no session and refuses renegotiation, provided
   * that it issues no stateless tickets. The JDK has no such switches for one context. But every
   * full handshake chooses a key, and a session that is invalidated at that point is not cached.
   */
  static X509ExtendedKeyManager withoutResumption(X509ExtendedKeyManager keys) {
    return new X509ExtendedKeyManager() {
      @Override
      public @Nullable String chooseEngineServerAlias(
          String type, Principal @Nullable [] issuers, SSLEngine engine) {
        if (!engine.getSession().getCipherSuite().equals(NO_CIPHER_SUITE)) {
          // This is a second handshake, which fails without a key.
          return null;
        }
        engine.getHandshakeSession().invalidate();
        return keys.chooseEngineServerAlias(type, issuers, engine);
      }

      @Override
      public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return keys.getCertificateChain(alias);
      }

      @Override
      public @Nullable PrivateKey getPrivateKey(String alias) {
        return keys.getPrivateKey(alias);
      }

      @Override
      public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
        return keys.getServerAliases(type, issuers);
      }

      // The context has neither sockets nor clients.

      @Override
      public @Nullable String chooseServerAlias(
          String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
      }

      @Override
      public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
        return null;
      }

      @Override
      public @Nullable String chooseClientAlias(
          String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
      }
    };
  }
}
