package io.ratiskv.cli.x509;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;

class AuthorityTest {
  private final Authority authority = Authority.create("test");

  private static X509Certificate issue(Authority issuer, Duration validity) {
    return issuer.certify("n1", "ratiskv://peer/n1", List.of("localhost"), validity).certificate();
  }

  /** Returns a builder for a CA with the same name and key, but without extensions. */
  private X509v3CertificateBuilder foreignCa() {
    X509Certificate own = authority.own().certificate();
    return new JcaX509v3CertificateBuilder(
        own,
        BigInteger.ONE,
        own.getNotBefore(),
        own.getNotAfter(),
        own.getSubjectX500Principal(),
        own.getPublicKey());
  }

  /** Issues a certificate from such a CA, and validates it. */
  private X509Certificate issueFrom(X509v3CertificateBuilder ca) throws Exception {
    var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(authority.own().key());
    X509Certificate root = new JcaX509CertificateConverter().getCertificate(ca.build(signer));
    X509Certificate issued =
        issue(new Authority(new Certified(root, authority.own().key())), Duration.ofDays(1));
    PKIXParameters trust = new PKIXParameters(Set.of(new TrustAnchor(root, null)));
    trust.setRevocationEnabled(false);
    CertPathValidator.getInstance("PKIX")
        .validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(issued)), trust);
    return issued;
  }

  @Test
  void aCertificateNamesItsCaByTheKeyIdentifierThatTheCaHas() throws Exception {
    byte[] id = {1, 2, 3};
    X509Certificate issued =
        issueFrom(
            foreignCa()
                .addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(id)));
    var extensions = new JcaX509CertificateHolder(issued).getExtensions();
    assertThat(AuthorityKeyIdentifier.fromExtensions(extensions))
        .isEqualTo(new AuthorityKeyIdentifier(id));
  }

  @Test
  void aCaWithoutExtensionsIssuesValidCertificates() throws Exception {
    assertThat(issueFrom(foreignCa()).getIssuerX500Principal().getName()).isEqualTo("CN=test");
  }

  @Test
  void onlyTheCaMaySignCertificates() {
    X509Certificate issued = issue(authority, Duration.ofDays(1));
    for (X509Certificate each : List.of(authority.own().certificate(), issued)) {
      boolean isCa = !each.equals(issued);
      assertThat(each.getCriticalExtensionOIDs())
          .containsOnly(Extension.basicConstraints.getId(), Extension.keyUsage.getId());
      assertThat(each.getBasicConstraints() >= 0).isEqualTo(isCa);
      assertThat(each.getKeyUsage())
          .containsExactly(!isCa, false, false, false, false, isCa, isCa, false, false);
    }
  }

  @Test
  void aCertificateMayExpireInAHundredYears() {
    assertThat(issue(authority, Duration.ofDays(36_500)).getNotAfter())
        .isAfter(Instant.now().plus(Duration.ofDays(36_499)));
  }
}
