package io.ratiskv.cli.x509;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests parsing of the PEM files that clients and servers use for TLS. */
class PemTest {
  private static final byte[] P256 = Authority.oid("2a8648ce3d030107");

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
          var unused = Pem.text(Path.of(file));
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
  private static String oldFormat(ECPrivateKey key) {
    byte[] number = new byte[32];
    byte[] shorter = key.getS().toByteArray();
    int length = Math.min(32, shorter.length);
    System.arraycopy(shorter, shorter.length - length, number, 32 - length, length);
    byte[] whole =
        Authority.sequence(
            Authority.integer(BigInteger.ONE),
            Authority.octets(number),
            Authority.element(0xa0, P256));
    return pem("EC PARAMETERS", P256) + pem("EC PRIVATE KEY", whole);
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
    KeyPair keys = generator.generateKeyPair();
    RSAPrivateCrtKey rsa = (RSAPrivateCrtKey) keys.getPrivate();
    byte[] whole =
        Authority.sequence(
            Authority.integer(BigInteger.ZERO),
            Authority.integer(rsa.getModulus()),
            Authority.integer(rsa.getPublicExponent()),
            Authority.integer(rsa.getPrivateExponent()),
            Authority.integer(rsa.getPrimeP()),
            Authority.integer(rsa.getPrimeQ()),
            Authority.integer(rsa.getPrimeExponentP()),
            Authority.integer(rsa.getPrimeExponentQ()),
            Authority.integer(rsa.getCrtCoefficient()));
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
