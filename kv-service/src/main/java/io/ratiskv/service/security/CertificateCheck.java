package io.ratiskv.service.security;

import io.ratiskv.protocol.Certificates;
import io.ratiskv.protocol.Certificates.Side;
import io.ratiskv.protocol.KeyCheck;
import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.netty.util.NetUtil;

/**
 * What other servers and clients require of one certificate of this server.
 *
 * @param caFiles the CAs that other servers verify it with; empty if there are none
 * @param hosts the host names and addresses that it must cover
 * @param isClient whether this server also presents it when it connects to another
 */
record CertificateCheck(List<Path> caFiles, List<String> hosts, boolean isClient) {
  // The types of subject alternative names.
  private static final Integer DNS_NAME = 2;
  private static final Integer IP_ADDRESS = 7;

  private static final KeyCheck KEYS = new KeyCheck(true);

  /** A reason for which handshakes fail. */
  enum Problem {
    DATES,
    ISSUER_DATES,
    UNTRUSTED,
    SERVER_USAGE,
    CLIENT_USAGE,
    ROLE,
    KEY,
    HOST
  }

  /**
   * The result of a check.
   *
   * @param validUntil when the certificate or the first of its issuers expires
   * @param problems each with a description that continues "the certificate …"
   */
  record Result(Instant validUntil, Map<Problem, String> problems) {}

  /** Checks this server's key and its certificate chain. Reads the CA files. */
  Result check(Pem.Identity identity) throws IOException {
    List<X509Certificate> chain = identity.chain();
    List<X509Certificate> trusted = new ArrayList<>();
    for (Path file : caFiles) {
      trusted.addAll(Pem.certificates(file));
    }
    X509Certificate own = chain.get(0);
    List<X509Certificate> path = path(chain, trusted);
    Map<Problem, String> problems = new EnumMap<>(Problem.class);
    Certificates.dateProblem(own).ifPresent(why -> problems.put(Problem.DATES, why));
    for (X509Certificate issuer : path.subList(1, path.size())) {
      Certificates.dateProblem(issuer)
          .ifPresent(why -> problems.put(Problem.ISSUER_DATES, "has an issuer that " + why));
    }
    X509Certificate ca = path.stream().filter(trusted::contains).findFirst().orElse(null);
    if (ca == null && !trusted.isEmpty()) {
      problems.put(Problem.UNTRUSTED, "has no chain to a CA in " + caFiles);
    } else if (ca != null && problems.isEmpty()) {
      // The validation would report wrong dates again, as another problem.
      chainProblem(path.subList(0, path.indexOf(ca)), ca)
          .ifPresent(why -> problems.put(Problem.UNTRUSTED, why));
    }
    Certificates.usageProblem(own, Side.SERVER)
        .ifPresent(why -> problems.put(Problem.SERVER_USAGE, why));
    if (isClient) {
      Certificates.usageProblem(own, Side.CLIENT)
          .ifPresent(why -> problems.put(Problem.CLIENT_USAGE, why));
      if (Principal.of(own).filter(found -> found.role() == Role.PEER).isEmpty()) {
        problems.put(Problem.ROLE, "lacks the URI ratiskv:peer/NAME");
      }
    }
    KEYS.problem(identity)
        .or(() -> JdkTls.keyProblem(own.getPublicKey()))
        .ifPresent(why -> problems.put(Problem.KEY, why));
    for (String host : hosts) {
      if (!covers(own, host)) {
        problems.put(Problem.HOST, "does not list the host " + host);
      }
    }
    return new Result(
        path.stream().map(CertificateCheck::end).min(Comparator.naturalOrder()).orElseThrow(),
        problems);
  }

  /** Validates the constraints, critical extensions and algorithms of a chain, as peers do. */
  private static Optional<String> chainProblem(List<X509Certificate> below, X509Certificate ca) {
    try {
      PKIXParameters rules = new PKIXParameters(Set.of(new TrustAnchor(ca, null)));
      rules.setRevocationEnabled(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(below), rules);
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      return Optional.of("has an invalid chain: " + e.getMessage());
    }
  }

  /**
   * Returns a certificate and its issuers, as far as they are known. Of several certificates of one
   * issuer, prefers a trusted one, and then the one that expires last.
   */
  private static List<X509Certificate> path(
      List<X509Certificate> chain, List<X509Certificate> trusted) {
    List<X509Certificate> path = new ArrayList<>();
    Optional<X509Certificate> next = Optional.of(chain.get(0));
    while (next.isPresent() && !path.contains(next.get())) {
      X509Certificate last = next.get();
      path.add(last);
      next = issuer(last, trusted).or(() -> issuer(last, chain));
    }
    return path;
  }

  private static Optional<X509Certificate> issuer(X509Certificate of, List<X509Certificate> among) {
    return among.stream()
        .filter(each -> hasIssued(each, of))
        .max(Comparator.comparing(CertificateCheck::end));
  }

  private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  /** Matches a host as Java's TLS does: the common name counts only if there is no DNS name. */
  private static boolean covers(X509Certificate certificate, String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    if (address != null) {
      return names(certificate, IP_ADDRESS).stream()
          .anyMatch(
              name -> Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(name)));
    }
    List<String> names = names(certificate, DNS_NAME);
    Stream<String> patterns =
        names.isEmpty()
            ? Stream.of(certificate.getSubjectX500Principal().getName().split(",", -1))
                .filter(part -> part.startsWith("CN="))
                .map(part -> part.substring("CN=".length()))
            : names.stream();
    return patterns.anyMatch(
        name -> host.matches("(?i)" + Pattern.quote(name).replace("*", "\\E[^.]*\\Q") + "\\.?"));
  }

  private static List<String> names(X509Certificate certificate, Integer type) {
    try {
      Collection<List<?>> all = certificate.getSubjectAlternativeNames();
      return all == null
          ? List.of()
          : all.stream()
              .filter(name -> type.equals(name.get(0)))
              .map(name -> String.valueOf(name.get(1)))
              .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }
}
