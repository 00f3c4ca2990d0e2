package io.ratiskv.service.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.Certificates;
import io.ratiskv.protocol.KeyCheck;
import io.ratiskv.protocol.Pem;
import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

/** Tests which renewals replace a certificate, with certificates that OpenSSL issues. */
@Slow
class CredentialsTest {
  private static final String CA = "basicConstraints=critical,CA:TRUE";
  private static final String NAMES = "subjectAltName=IP:::1,DNS:*.example.com,URI:ratiskv:peer/n1";

  private static final String CURVE = "ec -pkeyopt ec_paramgen_curve:";

  @TempDir Path folder;
  private String keyType = CURVE + "P-256";

  @BeforeEach
  void issueFirst() throws Exception {
    issue("ca", "ca", 365, CA);
    issue("other", "other", 365, CA);
    issue("n1", "ca", 90, NAMES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ca | 0 | " + NAMES,
        "other | 90 | " + NAMES,
        "ca | 90 | extendedKeyUsage=serverAuth " + NAMES,
        "ca | 90 | extendedKeyUsage=clientAuth " + NAMES,
        "ca | 90 | keyUsage=keyAgreement " + NAMES,
        "ca | 90 | subjectAltName=IP:::1,DNS:*.example.com,URI:ratiskv:client/n1",
        "ca | 90 | subjectAltName=IP:::2,DNS:*.example.com,URI:ratiskv:peer/n1",
        "ca | 90 | subjectAltName=IP:::1,DNS:n2.example.com,URI:ratiskv:peer/n1"
      })
  void anUnusableRenewalIsReportedAndThePreviousCertificateStays(
      String issuer, int days, String extensions) throws Exception {
    Credentials credentials = load();
    X509Certificate first = shown(credentials);
    issue("n1", issuer, days, extensions);
    credentials.reload();
    assertThat(shown(credentials)).isEqualTo(first);
    assertThat(credentials.hasReloadFailed()).isTrue();

    issue("n1", "ca", 90, NAMES);
    credentials.reload();
    assertThat(shown(credentials)).isNotEqualTo(first);
    assertThat(credentials.hasReloadFailed()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        CURVE + "P-521",
        CURVE + "P-224",
        CURVE + "secp256k1",
        "rsa:512",
        "rsa-pss",
        "ed25519"
      })
  void aRenewalWithAKeyThatTheProviderCannotUseIsRejected(String type) throws Exception {
    assumeThat(OpenSsl.isAvailable()).as("the native provider").isTrue();
    Credentials credentials = load();
    X509Certificate first = shown(credentials);
    keyType = type;
    issue("n1", "ca", 90, NAMES);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();
    assertThat(shown(credentials)).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(strings = {CURVE + "P-256", CURVE + "P-384", "rsa:2048", "rsa:4096"})
  void bothProvidersCanUseTheAdvisedKeys(String type) throws Exception {
    keyType = type;
    issue("n1", "ca", 90, NAMES);
    assertThat(new KeyCheck(true).problem(identity())).isEmpty();
    assertThat(new KeyCheck(false).problem(identity())).isEmpty();
  }

  @Test
  void aServerStartsWithAKeyThatOnlyClientsWithTheJdksProviderAccept() throws Exception {
    keyType = CURVE + "P-521";
    issue("n1", "ca", 90, NAMES);
    assertThat(new KeyCheck(false).problem(identity())).isEmpty();
    assertThat(shown(load())).isEqualTo(identity().chain().get(0));
  }

  private Pem.Identity identity() throws IOException {
    return Pem.identity(folder.resolve("n1.crt"), folder.resolve("n1.key"));
  }

  @Test
  void aProblemThatTheFirstCertificateHadPreventsNoRenewal() throws Exception {
    issue("n1", "ca", 90, "extendedKeyUsage=serverAuth " + NAMES);
    Credentials credentials = load();
    X509Certificate first = shown(credentials);
    issue("n1", "ca", 90, "extendedKeyUsage=serverAuth " + NAMES);
    credentials.reload();
    assertThat(shown(credentials)).isNotEqualTo(first);
    assertThat(credentials.hasReloadFailed()).isFalse();
  }

  @Test
  void theRemovalOfTheServersOwnCaIsReportedUntilItsCertificateIsRenewed() throws Exception {
    Credentials credentials = load();
    issue("ca", "ca", 365, CA);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();
    issue("n1", "ca", 90, NAMES);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isFalse();
  }

  @Test
  void aCertificateIsValidOnlyAsLongAsAllItsIssuers() throws Exception {
    issueThroughIntermediate(1);
    Credentials credentials = load();
    assertThat(credentials.validUntil()).isBefore(Instant.now().plus(Duration.ofDays(2)));
    issueThroughIntermediate(0);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();

    issue("ca", "ca", 1, CA);
    issueThroughIntermediate(90);
    assertThat(load().validUntil()).isBefore(Instant.now().plus(Duration.ofDays(2)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "basicConstraints=CA:FALSE",
        CA + " keyUsage=digitalSignature",
        CA + " nameConstraints=critical,permitted;DNS:example.org",
        CA + " 1.2.3.4=critical,ASN1:NULL"
      })
  void aRenewalFromAnIssuerThatPeersRejectIsRejected(String extensions) throws Exception {
    Credentials credentials = load();
    X509Certificate first = shown(credentials);
    issueThroughIntermediate(90, extensions);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();
    assertThat(shown(credentials)).isEqualTo(first);

    issueThroughIntermediate(90);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isFalse();
  }

  @Test
  void aFirstCertificateThatBecameValidAfterTheStartIsNotReplacedByAnExpiredOne() throws Exception {
    signLastRequestFrom(Instant.now().plusSeconds(3));
    Credentials credentials = load();
    X509Certificate first = shown(credentials);
    await().atMost(Duration.ofMinutes(1)).until(() -> Certificates.dateProblem(first).isEmpty());
    issue("n1", "ca", 0, NAMES);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();
    assertThat(shown(credentials)).isEqualTo(first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRemovedCaIsNotTrustedWhileARenewalIsRejected(boolean lacksKey) throws Exception {
    Path ca = folder.resolve("ca.crt");
    String own = Files.readString(ca);
    Files.writeString(ca, own + Files.readString(folder.resolve("other.crt")));
    Credentials credentials = load();
    assertThat(credentials.trust().getAcceptedIssuers()).hasSize(2);
    issue("n1", "ca", 90, "extendedKeyUsage=serverAuth " + NAMES);
    if (lacksKey) {
      Files.delete(folder.resolve("n1.key"));
    }
    Files.writeString(ca, own);
    credentials.reload();
    assertThat(credentials.hasReloadFailed()).isTrue();
    assertThat(credentials.trust().getAcceptedIssuers()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"expired", "issuer expired", "CA replaced"})
  void aCertificateThatNoLongerWorksIsReplacedByFlawedRenewals(String fault) throws Exception {
    issueThroughIntermediate(fault.equals("issuer expired") ? 0 : 90);
    if (fault.equals("expired")) {
      issue("n1", "ca", 0, NAMES);
    }
    Credentials credentials = load();
    if (fault.equals("CA replaced")) {
      issue("ca", "ca", 365, CA);
    }
    for (int renewal = 0; renewal < 2; renewal++) {
      X509Certificate before = shown(credentials);
      issue("n1", "ca", 90, "extendedKeyUsage=serverAuth " + NAMES);
      credentials.reload();
      assertThat(shown(credentials)).isNotEqualTo(before);
      assertThat(credentials.hasReloadFailed()).isTrue();
    }
  }

  /** Of OpenSSL's commands, only "ca" can set the start in all versions. */
  private void signLastRequestFrom(Instant start) throws Exception {
    Files.createFile(folder.resolve("index"));
    Files.writeString(
        folder.resolve("config"),
        "[own]\ndatabase=index\nserial=serial\npolicy=policy\n[policy]\ncommonName=supplied\n");
    openssl(
        "ca -batch -config config -name own -create_serial -md sha256 -outdir . -cert ca.crt"
            + " -keyfile ca.key -in request -extfile extensions -out n1.crt -days 90 -startdate "
            + DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'")
                .withZone(ZoneOffset.UTC)
                .format(start));
  }

  private void issueThroughIntermediate(int days) throws Exception {
    issueThroughIntermediate(days, CA);
  }

  private void issueThroughIntermediate(int days, String extensions) throws Exception {
    issue("middle", "ca", days, extensions);
    issue("n1", "middle", 90, NAMES);
    Files.write(
        folder.resolve("n1.crt"),
        Files.readAllBytes(folder.resolve("middle.crt")),
        StandardOpenOption.APPEND);
  }

  private Credentials load() throws IOException {
    Path ca = folder.resolve("ca.crt");
    return new Credentials(
        new TlsFiles(folder.resolve("n1.crt"), folder.resolve("n1.key"), ca),
        List.of(),
        true,
        new CertificateCheck(List.of(ca), List.of("[::1]", "n1.example.com"), true));
  }

  private static X509Certificate shown(Credentials credentials) {
    return credentials.keys()
        .getCertificateChain(credentials.keys().chooseEngineServerAlias("EC", null, null))[0];
  }

  /** Writes a new key and its certificate. Spaces separate the extensions. */
  private void issue(String name, String issuer, int days, String extensions) throws Exception {
    Files.writeString(folder.resolve("extensions"), extensions.replace(' ', '\n'));
    openssl(
        "req -newkey %s -nodes -out request -keyout %s.key -subj /CN=%s"
            .formatted(keyType, name, name));
    String signer =
        name.equals(issuer)
            ? "-signkey " + name + ".key"
            : "-CAcreateserial -CA %s.crt -CAkey %s.key".formatted(issuer, issuer);
    openssl(
        "x509 -req -in request -extfile extensions -days %d -out %s.crt %s"
            .formatted(days, name, signer));
  }

  private void openssl(String arguments) throws Exception {
    File output = folder.resolve("output").toFile();
    Process openssl;
    try {
      openssl =
          new ProcessBuilder(("openssl " + arguments).split(" ", -1))
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(output)
              .start();
    } catch (IOException e) {
      throw new TestAbortedException("no openssl here", e);
    }
    assertThat(openssl.waitFor()).as(Files.readString(output.toPath())).isZero();
  }
}
