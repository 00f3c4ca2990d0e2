package io.ratiskv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.cli.x509.Certified;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

class CertificateTest {
  @TempDir Path directory;

  private Run issue(String... arguments) {
    String[] all = new String[arguments.length + 3];
    all[0] = "certificate";
    all[1] = "--folder";
    all[2] = directory.resolve("tls").toString();
    System.arraycopy(arguments, 0, all, 3, arguments.length);
    return Run.kv(all);
  }

  @Test
  void theCertificateCommandCreatesACaOnceAndThenUsesIt() throws Exception {
    assertThat(issue("peer", "n1", "kv1.example.com", "10.0.0.1").exitCode()).isZero();
    Path authority = directory.resolve("tls/ca.crt");
    byte[] before = Files.readAllBytes(authority);
    assertThat(issue("client", "billing").out()).contains("client/billing for 90 days");
    assertThat(authority).hasBinaryContent(before);
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("tls/client-billing.key"))))
        .isEqualTo("rw-------");
    Authority read = Authority.read(authority, directory.resolve("tls/ca.key"));
    assertThat(Files.readString(directory.resolve("tls/peer-n1.crt")))
        .startsWith("-----BEGIN CERT");
    assertThat(read.own().certificate().getBasicConstraints()).isNotNegative();
  }

  @Test
  void onlyPeerCertificatesAreValidForServers() throws Exception {
    issue("peer", "n1");
    issue("client", "billing");
    String client = "1.3.6.1.5.5.7.3.2";
    assertThat(uses("peer-n1.crt")).containsExactlyInAnyOrder("1.3.6.1.5.5.7.3.1", client);
    assertThat(uses("client-billing.crt")).containsExactly(client);
  }

  private List<String> uses(String file) throws Exception {
    try (InputStream in = Files.newInputStream(directory.resolve("tls").resolve(file))) {
      return ((X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in))
          .getExtendedKeyUsage();
    }
  }

  @Test
  void aCertificateNamesItsPrincipal() throws Exception {
    Authority authority = Authority.create("test");
    Certified issued =
        authority.certify(
            "n1", "ratiskv://peer/n1", List.of("localhost", "10.0.0.1", "::1"), Duration.ofDays(1));
    X509Certificate certificate = issued.certificate();
    certificate.verify(authority.own().certificate().getPublicKey());
    certificate.checkValidity();
    assertThat(certificate.getBasicConstraints()).isNegative();
    assertThat(
            certificate.getSubjectAlternativeNames().stream()
                .map(name -> String.valueOf(name.get(1))))
        .contains("localhost", "10.0.0.1", "0:0:0:0:0:0:0:1");
    assertThat(Principal.of(certificate)).contains(new Principal(Role.PEER, "n1"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ratiskv:client/billing", "ratiskv://client/billing"})
  void thePrincipalUriIsAcceptedWithAndWithoutSlashes(String uri) {
    Certified issued = Authority.create("test").certify("x", uri, List.of(), Duration.ofDays(1));
    assertThat(Principal.of(issued.certificate())).contains(new Principal(Role.CLIENT, "billing"));
  }

  /** Python 3.13 verifies certificates strictly by default. */
  @Slow
  @ParameterizedTest
  @ValueSource(strings = {"peer-n1.crt", "client-billing.crt"})
  void theCertificatesPassStrictOpensslVerification(String file) throws Exception {
    issue("peer", "n1");
    issue("client", "billing");
    ProcessBuilder check =
        new ProcessBuilder("openssl", "verify", "-x509_strict", "-CAfile", "ca.crt", file)
            .directory(directory.resolve("tls").toFile())
            .redirectErrorStream(true);
    Process openssl;
    try {
      openssl = check.start();
    } catch (IOException e) {
      throw new TestAbortedException("no openssl here", e);
    }
    assertThat(new String(openssl.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo(file + ": OK\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ratiskv:/client/n1",
        "ratiskv:client",
        "ratiskv://root/n1",
        "ratiskv://peer/",
        "ratiskv://peer/a/b",
        "ratiskv://anonymous/n1",
        "ratiskv://PEER/n1",
        "ratiskv://peer/n1?x",
        "https://peer/n1"
      })
  void aCertificateWithoutAValidRoleHasNoPrincipal(String uri) {
    Certified issued =
        Authority.create("test").certify("n1", uri, List.of("localhost"), Duration.ofDays(1));
    assertThat(Principal.of(issued.certificate())).isEmpty();
  }

  @Test
  void theCertificateCommandRejectsUnknownRolesAndInvalidNames() {
    assertThat(issue("root", "x").err()).contains("peer, admin, client, read-only");
    assertThat(issue("client", "a/b").exitCode()).isEqualTo(2);
    assertThat(issue("client", "x", "--days", "0").exitCode()).isEqualTo(2);
    Run international = issue("peer", "n1", "b\u00fcro.example");
    assertThat(international.exitCode()).isEqualTo(2);
    assertThat(international.err()).contains("must be ASCII");
  }

  @Test
  void aCaWhoseKeyIsElsewhereIsNotReplaced() throws IOException {
    issue("peer", "n1");
    Files.move(directory.resolve("tls/ca.key"), directory.resolve("safe.key"));
    byte[] before = Files.readAllBytes(directory.resolve("tls/ca.crt"));
    Run run = issue("client", "billing");
    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("ca.key");
    assertThat(directory.resolve("tls/ca.crt")).hasBinaryContent(before);
    assertThat(directory.resolve("tls/ca.key")).doesNotExist();
  }
}
