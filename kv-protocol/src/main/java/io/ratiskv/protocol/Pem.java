package io.ratiskv.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the certificates and keys of clients and servers. A file may hold both, in any order.
 * Errors name the file and never show its content.
 */
public final class Pem {
  /**
   * A private key and its certificate chain, which identify one side of a TLS connection.
   *
   * @param chain starts with the key's certificate; each certificate is followed by its issuer's
   */
  public record Identity(PrivateKey key, List<X509Certificate> chain) {}

  private static final long MAX_BYTES = 1 << 20;
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN ([A-Z ]*PRIVATE KEY)-----(.+?)-----END", Pattern.DOTALL);
  private static final List<String> ALGORITHMS = List.of("EC", "RSA");

  private Pem() {}

  /** Reads a private key and its certificate chain. */
  public static Identity identity(Path certificates, Path key) throws IOException {
    PrivateKey own = key(key);
    List<X509Certificate> all = certificates(certificates);
    for (X509Certificate certificate : all) {
      if (isKeyOf(own, certificate)) {
        return new Identity(own, chain(certificate, all));
      }
    }
    throw new IOException(key + " does not match the certificate in " + certificates);
  }

  private static List<X509Certificate> chain(X509Certificate own, List<X509Certificate> all) {
    List<X509Certificate> chain = new ArrayList<>();
    List<X509Certificate> others = new ArrayList<>(all);
    Optional<X509Certificate> next = Optional.of(own);
    while (next.isPresent()) {
      X509Certificate last = next.get();
      chain.add(last);
      others.remove(last);
      next =
          others.stream()
              .filter(it -> it.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
              .findFirst();
    }
    return chain;
  }

  /** Reads one or more certificates. */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    String certificates =
        CERTIFICATE
            .matcher(text(file))
            .results()
            .map(found -> found.group() + "\n")
            .collect(Collectors.joining());
    if (certificates.isEmpty()) {
      throw new IOException(file + " contains no PEM certificate");
    }
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(certificates.getBytes(US_ASCII)))
          .stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (GeneralSecurityException e) {
      throw new IOException(file + " contains an invalid PEM certificate", e);
    }
  }

  private static PrivateKey key(Path file) throws IOException {
    Matcher matcher = KEY.matcher(text(file));
    if (!matcher.find()) {
      throw new IOException(file + " contains no PEM private key");
    }
    byte @Nullable [] encoded;
    try {
      encoded =
          matcher.group(2).contains("ENCRYPTED")
              ? null
              : KeyFormats.pkcs8(
                  matcher.group(1), Base64.getMimeDecoder().decode(matcher.group(2)));
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " contains no valid private key: the data is corrupt");
    }
    if (encoded == null) {
      throw new IOException(
          String.format(
              "%s contains a private key that is encrypted or in an unsupported format. Convert"
                  + " it with: openssl pkey -in %s -out NEW-FILE",
              file, ShellQuoting.quote(file.toString())));
    }
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (InvalidKeySpecException e) {
        // Try the next algorithm.
      } catch (GeneralSecurityException e) {
        throw new IOException(algorithm + " is not supported by this JVM", e);
      }
    }
    throw new IOException(file + " contains no valid private key of type " + ALGORITHMS);
  }

  private static boolean isKeyOf(PrivateKey key, X509Certificate certificate) {
    byte[] challenge = new byte[32];
    new SecureRandom().nextBytes(challenge);
    try {
      String algorithm = key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA";
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(challenge);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(challenge);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      // The key and the certificate use different algorithms.
      return false;
    }
  }

  /** Reads a file of at most 1 MiB as ASCII text, without parsing it. */
  public static String text(Path file) throws IOException {
    if (file.toString().contains("PRIVATE KEY-----")) {
      throw new IOException("expected a file name, but got the contents of a private key");
    }
    try {
      // Unlike Files.isRegularFile, this tells a missing file from an inaccessible directory.
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      if (!found.isRegularFile()) {
        throw new IOException("cannot read " + file + ": it is not a regular file");
      }
      if (found.size() > MAX_BYTES) {
        throw new IOException(file + " is larger than " + MAX_BYTES + " bytes");
      }
      return new String(Files.readAllBytes(file), US_ASCII);
    } catch (NoSuchFileException e) {
      throw new IOException("file not found: " + file);
    } catch (AccessDeniedException e) {
      throw new IOException(
          "cannot read %s: permission denied for the user %s; check the owner and mode of the file and its directories"
              .formatted(file, System.getProperty("user.name")));
    }
  }
}
