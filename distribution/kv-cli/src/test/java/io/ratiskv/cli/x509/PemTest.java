package io.ratiskv.cli.x509;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests parsing of the PEM files that clients and servers use for TLS. */
class PemTest {
  @TempDir Path directory;

  private final Authority authority = Authority.create("test");
  private final Certified own =
      authority.certify("joe", "ratiskv://client/joe", List.of(), Duration.ofDays(1));
  private Path certificate;
  private Path key;

  @BeforeEach
  void write() throws IOException {
    certificate = directory.resolve("joe.crt");
    key = directory.resolve("joe.key");
    own.write(certificate, key);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aFileOrDirectoryWithoutPermissionIsReportedAsSuch() throws Exception {
    Path locked = Files.createDirectory(directory.resolve("locked"));
    Path inside = Files.copy(key, locked.resolve("joe.key"));
    Files.setPosixFilePermissions(key, Set.of());
    Files.setPosixFilePermissions(locked, Set.of());
    try {
      assertThat(readWithoutPrivileges(key, inside))
          .contains("cannot read " + key + ": permission denied")
          .contains("cannot read " + inside + ": permission denied");
    } finally {
      Files.setPosixFilePermissions(locked, PosixFilePermissions.fromString("rwx------"));
    }
  }

  /** Returns the output of a process to which permissions apply, even if this one is root. */
  private String readWithoutPrivileges(Path first, Path second) throws IOException {
    // The build's own directories may belong to another user.
    for (Class<?> needed : List.of(Pem.class, PrintsErrors.class)) {
      String name = needed.getName().replace('.', '/') + ".class";
      Files.createDirectories(directory.resolve(name).getParent());
      try (var bytes = needed.getResourceAsStream("/" + name)) {
        Files.copy(bytes, directory.resolve(name));
      }
    }
    List<String> command = new ArrayList<>();
    if (Files.isReadable(first)) {
      command.addAll(List.of("setpriv", "--bounding-set=-all", "--inh-caps=-all"));
    }
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-cp", ".", PrintsErrors.class.getName(), first.toString(), second.toString()));
    Process reader =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    return new String(reader.getInputStream().readAllBytes(), US_ASCII);
  }

  static final class PrintsErrors {
    private PrintsErrors() {}

    public static void main(String[] files) {
      for (String file : files) {
        try {
          var _ = Pem.text(Path.of(file));
        } catch (IOException e) {
          System.out.println(e.getMessage());
        }
      }
    }
  }

  @Test
  void aDirectoryIsNotReportedAsMissing() {
    assertThatThrownBy(() -> Pem.certificates(directory))
        .hasMessage("cannot read " + directory + ": it is not a regular file");
  }

  private Path file(String name, String content) throws IOException {
    return Files.writeString(directory.resolve(name), content, US_ASCII);
  }

  private static String pem(String what, byte[] bytes) {
    return "-----BEGIN "
        + what
        + "-----\n"
        + Base64.getMimeEncoder().encodeToString(bytes)
        + "\n-----END "
        + what
        + "-----\n";
  }

  /** Encodes the key in the SEC 1 format, as 'openssl ecparam -genkey' does. */
  private static String oldFormat(ECPrivateKey key) throws IOException {
    ASN1ObjectIdentifier curve = SECObjectIdentifiers.secp256r1;
    byte[] whole = new org.bouncycastle.asn1.sec.ECPrivateKey(256, key.getS(), curve).getEncoded();
    return pem("EC PARAMETERS", curve.getEncoded()) + pem("EC PRIVATE KEY", whole);
  }

  @Test
  void anEcKeyInTheLegacySec1FormatIsRead() throws IOException {
    Path old = file("old.key", oldFormat((ECPrivateKey) own.key()));
    Pem.Identity read = Pem.identity(certificate, old);
    assertThat(((ECPrivateKey) read.key()).getS()).isEqualTo(((ECPrivateKey) own.key()).getS());
  }

  /**
   * Uses the PKCS #1 format of 'openssl genrsa -traditional'. {@link Authority} issues no RSA
   * certificates, so the mismatch error is what shows that the key was parsed.
   */
  @Test
  void anRsaKeyInTheLegacyPkcs1FormatIsRead() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    PrivateKeyInfo rsa =
        PrivateKeyInfo.getInstance(generator.generateKeyPair().getPrivate().getEncoded());
    byte[] whole = rsa.parsePrivateKey().toASN1Primitive().getEncoded();
    Path old = file("rsa.key", pem("RSA PRIVATE KEY", whole));
    assertThatThrownBy(() -> Pem.identity(certificate, old))
        .hasMessage(old + " does not match the certificate in " + certificate);
  }

  @Test
  void oneFileMayHoldTheKeyAndTheCertificatesInAnyOrder() throws Exception {
    String issuer = pem("CERTIFICATE", authority.own().certificate().getEncoded());
    Path all = file("all.pem", issuer + Files.readString(key) + Files.readString(certificate));
    assertThat(Pem.identity(all, all).chain())
        .containsExactly(own.certificate(), authority.own().certificate());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIIB\n-----END ENCRYPTED PRIVATE KEY-----",
        "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n"
            + "MIIB\n-----END RSA PRIVATE KEY-----"
      })
  void theErrorForAnEncryptedKeyHasTheCommandThatConvertsIt(String content) throws IOException {
    Path encrypted = file("my secret.key", content);
    assertThatThrownBy(() -> Pem.identity(certificate, encrypted))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("openssl pkey -in '" + encrypted + "' -out");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY"})
  void aCorruptKeyIsRejected(String format) throws IOException {
    Path corrupt = file("damaged.key", pem(format, new byte[] {0x30, 5, 2, 1}));
    assertThatThrownBy(() -> Pem.identity(certificate, corrupt))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(corrupt + " contains no valid private key");
  }
}
