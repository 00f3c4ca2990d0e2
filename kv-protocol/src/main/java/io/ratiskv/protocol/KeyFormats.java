package io.ratiskv.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Converts private keys to PKCS #8, the only format that Java reads. PKCS #8 wraps the older
 * formats for RSA (PKCS #1, RFC 8017) and elliptic curves (SEC 1, RFC 5915) unchanged, after an
 * algorithm identifier.
 */
final class KeyFormats {
  private static final int INTEGER = 0x02;
  private static final int OCTETS = 0x04;
  private static final int SEQUENCE = 0x30;
  private static final int CURVE = 0xa0;
  private static final byte[] VERSION = {INTEGER, 1, 0};

  /** The DER encoding of the RSA OID 1.2.840.113549.1.1.1, with null parameters. */
  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");

  /** The DER encoding of the EC OID 1.2.840.10045.2.1. The curve's OID must follow it. */
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  private KeyFormats() {}

  /**
   * Returns the key in PKCS #8, or null if its format is not supported.
   *
   * @param label the label in the PEM {@code BEGIN} line
   * @throws IllegalArgumentException if the key is malformed
   */
  static byte @Nullable [] pkcs8(String label, byte[] key) {
    return switch (label) {
      case "PRIVATE KEY" -> key;
      case "RSA PRIVATE KEY" -> wrap(key, RSA);
      case "EC PRIVATE KEY" -> wrap(key, EC, curve(key));
      default -> null;
    };
  }

  private static byte[] wrap(byte[] key, byte[]... algorithm) {
    return element(SEQUENCE, VERSION, element(SEQUENCE, algorithm), element(OCTETS, key));
  }

  private static byte[] element(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int length = content.size();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    out.writeBytes(content.toByteArray());
    return out.toByteArray();
  }

  /** Returns the curve OID of a SEC 1 key, which follows the version and the private scalar. */
  private static byte[] curve(byte[] key) {
    try {
      ByteBuffer fields = ByteBuffer.wrap(key);
      // Skip the outer sequence's tag and its length, which takes one or two bytes.
      fields.position(fields.get(1) < 0 ? 3 : 2);
      content(fields, INTEGER);
      content(fields, OCTETS);
      return content(fields, CURVE);
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException("the key is truncated", e);
    }
  }

  /** Reads the content of a DER element that is shorter than 128 bytes. */
  private static byte[] content(ByteBuffer from, int tag) {
    if ((from.get() & 0xff) != tag) {
      throw new IllegalArgumentException("missing DER element with tag " + tag);
    }
    byte[] content = new byte[from.get() & 0x7f];
    from.get(content);
    return content;
  }
}
