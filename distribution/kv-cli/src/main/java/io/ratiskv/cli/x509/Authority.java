package io.ratiskv.cli.x509;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.protocol.Pem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * A certificate authority (CA) that issues X.509 version 3 certificates (RFC 5280) with P-256 keys.
 *
 * @param own the CA's certificate and private key
 */
public record Authority(Certified own) {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Duration VALIDITY = Duration.ofDays(3650);
  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|.*:.*");

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);
  private static final byte[] TRUE = element(0x01, new byte[] {-1});
  private static final byte[] ECDSA_WITH_SHA256 = sequence(oid("2a8648ce3d040302"));
  private static final byte[] SERVER = oid("2b06010505070301");
  private static final byte[] CLIENT = oid("2b06010505070302");

  // Extension ids: the last component of each OID under 2.5.29.
  private static final int SUBJECT_KEY_ID = 14;
  private static final int KEY_USAGE = 15;
  private static final int ALTERNATIVE_NAMES = 17;
  private static final int BASIC_CONSTRAINTS = 19;
  private static final int AUTHORITY_KEY_ID = 35;
  private static final int EXTENDED_KEY_USAGE = 37;

  /** Creates a self-signed CA. */
  public static Authority create(String name) {
    KeyPair keys = keys();
    return new Authority(
        sign(
            name(name),
            keys.getPrivate(),
            name(name),
            keys,
            VALIDITY,
            extension(BASIC_CONSTRAINTS, true, sequence(TRUE)),
            // Bits 5 and 6: keyCertSign and cRLSign.
            extension(KEY_USAGE, true, bits(1, (byte) 0x06))));
  }

  /**
   * Reads a CA from PEM files. Its key must be an elliptic-curve key, as {@link #create} generates.
   */
  public static Authority read(Path certificate, Path key) throws IOException {
    Pem.Identity found = Pem.identity(certificate, key);
    if (!found.key().getAlgorithm().equals("EC")) {
      throw new IOException(key + " is not an elliptic-curve key: use a different CA directory");
    }
    return new Authority(new Certified(found.chain().get(0), found.key()));
  }

  /**
   * Issues a certificate that is valid immediately.
   *
   * @param uri the principal's role and name, as a URI
   * @param hosts a server's host names and IP addresses; empty for clients
   * @param validity the validity period; negative for a certificate that has already expired
   */
  public Certified certify(String name, String uri, List<String> hosts, Duration validity) {
    List<byte[]> names = new ArrayList<>();
    hosts.forEach(host -> names.add(host(host)));
    names.add(element(0x86, uri.getBytes(US_ASCII)));
    return sign(
        own.certificate().getSubjectX500Principal().getEncoded(),
        own.key(),
        name(name),
        keys(),
        validity,
        extension(BASIC_CONSTRAINTS, true, sequence()),
        // Bit 0: digitalSignature.
        extension(KEY_USAGE, true, bits(7, (byte) 0x80)),
        extension(
            EXTENDED_KEY_USAGE,
            false,
            hosts.isEmpty() ? sequence(CLIENT) : sequence(SERVER, CLIENT)),
        extension(ALTERNATIVE_NAMES, false, sequence(names.toArray(byte[][]::new))),
        extension(AUTHORITY_KEY_ID, false, sequence(element(0x80, ownKeyId()))));
  }

  /**
   * Returns the subject key identifier of the CA certificate. It is read instead of recomputed,
   * because another tool may have created the CA.
   */
  private byte[] ownKeyId() {
    byte[] found = own.certificate().getExtensionValue("2.5.29." + SUBJECT_KEY_ID);
    // The id is nested in two OCTET STRINGs, each with a one-byte tag and a one-byte length.
    return found == null
        ? keyId(own.certificate().getPublicKey())
        : Arrays.copyOfRange(found, 4, found.length);
  }

  /** Returns a key identifier. Any unique bytes will do; 20 is the customary length. */
  private static byte[] keyId(PublicKey key) {
    byte[] encoded = key.getEncoded();
    return Arrays.copyOfRange(encoded, encoded.length - 20, encoded.length);
  }

  private static byte[] host(String host) {
    if (!ADDRESS.matcher(host).matches()) {
      return element(0x82, host.getBytes(US_ASCII));
    }
    try {
      // This only parses an IP literal; there is no DNS lookup.
      return element(0x87, InetAddress.getByName(host).getAddress());
    } catch (IOException e) {
      throw new IllegalArgumentException("'" + host + "' is not a valid IP address", e);
    }
  }

  private static KeyPair keys() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support the P-256 curve", e);
    }
  }

  private static byte[] name(String commonName) {
    return new X500Principal("CN=\"" + commonName + "\"").getEncoded();
  }

  private static byte[] extension(int id, boolean critical, byte[] value) {
    byte[] name = element(0x06, new byte[] {0x55, 0x1d, (byte) id});
    return critical ? sequence(name, TRUE, octets(value)) : sequence(name, octets(value));
  }

  private static Certified sign(
      byte[] issuer,
      PrivateKey signer,
      byte[] subject,
      KeyPair keys,
      Duration validity,
      byte[]... extensions) {
    Instant now = Instant.now();
    byte[][] all = Arrays.copyOf(extensions, extensions.length + 1);
    all[extensions.length] = extension(SUBJECT_KEY_ID, false, octets(keyId(keys.getPublic())));
    byte[] toBeSigned =
        sequence(
            // Version 3 is written as 2.
            element(0xa0, integer(BigInteger.TWO)),
            integer(new BigInteger(127, RANDOM).add(BigInteger.ONE)),
            ECDSA_WITH_SHA256,
            issuer,
            // Backdate the start by five minutes to tolerate clock skew.
            sequence(time(now.minus(Duration.ofMinutes(5))), time(now.plus(validity))),
            subject,
            keys.getPublic().getEncoded(),
            element(0xa3, sequence(all)));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(signer, RANDOM);
      signature.update(toBeSigned);
      byte[] encoded = sequence(toBeSigned, ECDSA_WITH_SHA256, bits(0, signature.sign()));
      return new Certified(
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(encoded)),
          keys.getPrivate());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot generate the certificate", e);
    }
  }

  // The subset of DER (X.690) that certificates need.

  /** Encodes a DER element: tag, length and contents. */
  static byte[] element(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length >= 0x80) {
      int lengthBytes = (39 - Integer.numberOfLeadingZeros(length)) / 8;
      out.write(0x80 | lengthBytes);
      for (int higher = lengthBytes - 1; higher > 0; higher--) {
        out.write(length >> (8 * higher));
      }
    }
    out.write(length);
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }

  static byte[] sequence(byte[]... parts) {
    return element(0x30, parts);
  }

  static byte[] integer(BigInteger number) {
    return element(0x02, number.toByteArray());
  }

  static byte[] octets(byte[] bytes) {
    return element(0x04, bytes);
  }

  /** Encodes a BIT STRING in which the last {@code unused} bits are padding. */
  private static byte[] bits(int unused, byte... bytes) {
    return element(0x03, new byte[] {(byte) unused}, bytes);
  }

  /** Encodes a time with a precision of one second. */
  private static byte[] time(Instant time) {
    // RFC 5280 requires UTCTime, which omits the century, through 2049.
    String text = TIME.format(time);
    return text.compareTo("2050") < 0
        ? element(0x17, text.substring(2).getBytes(US_ASCII))
        : element(0x18, text.getBytes(US_ASCII));
  }

  /** Encodes an object identifier, given as the hex of its DER contents. */
  static byte[] oid(String hex) {
    return element(0x06, HexFormat.of().parseHex(hex));
  }
}
