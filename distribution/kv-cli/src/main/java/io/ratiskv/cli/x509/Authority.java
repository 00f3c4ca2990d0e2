package io.ratiskv.cli.x509;

import io.ratiskv.protocol.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority (CA) that issues X.509 version 3 certificates (RFC 5280) with P-256 keys.
 *
 * <p>Only this class may use Bouncy Castle. The launchers add its jars, which are in {@code
 * lib/certificate}, only for {@code kv certificate} and {@code kv shell}.
 *
 * @param own the CA's certificate and private key
 */
public record Authority(Certified own) {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Duration VALIDITY = Duration.ofDays(3650);
  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|.*:.*");

  /** Backdates the start of a certificate's validity. */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

  /** Creates a self-signed CA. */
  public static Authority create(String name) {
    try {
      KeyPair keys = keys();
      X509v3CertificateBuilder builder =
          builder(name(name), name(name), keys, VALIDITY)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
              .addExtension(
                  Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      return new Authority(sign(builder, keys.getPrivate(), keys));
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException("cannot generate the CA", e);
    }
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
   * @throws IllegalArgumentException if a host is neither an IP address nor an ASCII name
   */
  public Certified certify(String name, String uri, List<String> hosts, Duration validity) {
    List<GeneralName> names = new ArrayList<>();
    hosts.forEach(host -> names.add(host(host)));
    names.add(new GeneralName(GeneralName.uniformResourceIdentifier, uri));
    KeyPurposeId[] purposes =
        hosts.isEmpty()
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    try {
      KeyPair keys = keys();
      X509v3CertificateBuilder builder =
          builder(own.certificate().getSubjectX500Principal(), name(name), keys, validity)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
              .addExtension(
                  Extension.subjectAlternativeName,
                  false,
                  new GeneralNames(names.toArray(GeneralName[]::new)))
              .addExtension(Extension.authorityKeyIdentifier, false, ownKeyId());
      return sign(builder, own.key(), keys);
    } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
      throw new IllegalStateException("cannot generate the certificate", e);
    }
  }

  /**
   * Returns the subject key identifier of the CA certificate. It is read instead of recomputed,
   * because another tool or release may have created the CA.
   */
  private AuthorityKeyIdentifier ownKeyId() throws GeneralSecurityException {
    SubjectKeyIdentifier found =
        SubjectKeyIdentifier.fromExtensions(
            new JcaX509CertificateHolder(own.certificate()).getExtensions());
    return found == null
        ? new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(own.certificate().getPublicKey())
        : new AuthorityKeyIdentifier(found.getKeyIdentifier());
  }

  private static GeneralName host(String host) {
    if (!ASN1IA5String.isIA5String(host)) {
      throw new IllegalArgumentException(
          "a host name must be ASCII, got '" + host + "': use its Punycode form (xn--)");
    }
    if (!ADDRESS.matcher(host).matches()) {
      return new GeneralName(GeneralName.dNSName, host);
    }
    try {
      // This only parses an IP literal; there is no DNS lookup.
      byte[] address = InetAddress.getByName(host).getAddress();
      return new GeneralName(GeneralName.iPAddress, new DEROctetString(address));
    } catch (IOException e) {
      throw new IllegalArgumentException("'" + host + "' is not a valid IP address", e);
    }
  }

  private static KeyPair keys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
    return generator.generateKeyPair();
  }

  private static X500Principal name(String commonName) {
    return new X500Principal("CN=\"" + commonName + "\"");
  }

  private static X509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, KeyPair keys, Duration validity) {
    Instant now = Instant.now();
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(127, RANDOM).add(BigInteger.ONE),
        Date.from(now.minus(CLOCK_SKEW)),
        Date.from(now.plus(validity)),
        subject,
        keys.getPublic());
  }

  private static Certified sign(X509v3CertificateBuilder builder, PrivateKey signer, KeyPair keys)
      throws GeneralSecurityException, IOException, OperatorCreationException {
    builder.addExtension(
        Extension.subjectKeyIdentifier,
        false,
        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    return new Certified(
        new JcaX509CertificateConverter()
            .getCertificate(
                builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer))),
        keys.getPrivate());
  }
}
