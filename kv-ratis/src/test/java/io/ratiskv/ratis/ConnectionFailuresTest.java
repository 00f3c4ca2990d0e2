package io.ratiskv.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Covers failures of Ratis's gRPC transport; PeerAdminClientTest covers those of our own calls. */
class ConnectionFailuresTest {
  private static String reason(Throwable cause) {
    return ConnectionFailures.reason(
        Status.UNAVAILABLE.withDescription("io exception").withCause(cause).asRuntimeException());
  }

  @Test
  void theReasonDistinguishesCertificateErrors() {
    Exception unsigned =
        new CertificateException("invalid", new IOException("Signature does not match."));
    assertThat(
            reason(new SSLHandshakeException("General OpenSslEngine problem").initCause(unsigned)))
        .isEqualTo("its certificate was rejected: Signature does not match.");
    assertThat(reason(new SSLHandshakeException("error:10000412: SSLV3_ALERT_BAD_CERTIFICATE")))
        .startsWith("it rejected this server's certificate: ");
    assertThat(reason(new IOException("not an SSL/TLS record: 0000")))
        .isEqualTo("it uses plaintext, not TLS");
  }

  @Test
  void aTimeoutSuggestsOverloadOrAFirewall() {
    Status late = Status.DEADLINE_EXCEEDED.withDescription("deadline exceeded after 3 s");
    assertThat(ConnectionFailures.reason(late.asRuntimeException()))
        .isEqualTo("timed out: the server may be overloaded or behind a firewall");
  }
}
