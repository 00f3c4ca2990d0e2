package io.ratiskv.protocol;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Finds the reasons for which any TLS endpoint would reject a certificate. */
public final class Certificates {
  private static final String ANY_USAGE = "2.5.29.37.0";

  /** The side of a connection that presents a certificate. */
  public enum Side {
    SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
    CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

    private final String usage;
    private final String oid;

    Side(String usage, String oid) {
      this.usage = usage;
      this.oid = oid;
    }
  }

  private Certificates() {}

  /** Returns why a certificate is not valid now, such as "expired at …"; empty if it is valid. */
  public static Optional<String> dateProblem(X509Certificate certificate) {
    Instant now = Instant.now();
    Instant start = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    if (now.isAfter(end)) {
      return Optional.of("expired at " + end);
    }
    return now.isBefore(start) ? Optional.of("is not valid before " + start) : Optional.empty();
  }

  /** Returns why a side cannot present a certificate, such as "lacks …"; empty if it can. */
  public static Optional<String> usageProblem(X509Certificate certificate, Side side) {
    boolean[] keyUsage = certificate.getKeyUsage();
    if (keyUsage != null && !keyUsage[0]) {
      return Optional.of("lacks the key usage digitalSignature");
    }
    try {
      List<String> usages = certificate.getExtendedKeyUsage();
      return usages == null || usages.contains(side.oid) || usages.contains(ANY_USAGE)
          ? Optional.empty()
          : Optional.of("lacks the extended key usage " + side.usage);
    } catch (CertificateParsingException e) {
      return Optional.of("has a malformed extended key usage");
    }
  }
}
