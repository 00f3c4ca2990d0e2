package io.ratiskv.protocol;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * A checksum that distinguishes batches with the same sequence number: CRC32C of the encoded
 * operations in the high 32 bits, and CRC32 in the low 32 bits. Together they form a 64-bit CRC,
 * and both are available in every language. It detects mistakes, not attacks: a client that may use
 * a session can write anything anyway.
 *
 * <p>Fingerprints are stored with replies and affect how a log entry is applied, so the algorithm
 * must never change.
 */
public final class Fingerprint {
  private Fingerprint() {}

  public static long of(byte[] bytes, int from, int length) {
    CRC32C high = new CRC32C();
    high.update(bytes, from, length);
    CRC32 low = new CRC32();
    low.update(bytes, from, length);
    return high.getValue() << 32 | low.getValue();
  }

  /** Returns the fingerprint of the remaining bytes, without changing the buffer's position. */
  public static long of(ByteBuffer bytes) {
    CRC32C high = new CRC32C();
    high.update(bytes.duplicate());
    CRC32 low = new CRC32();
    low.update(bytes.duplicate());
    return high.getValue() << 32 | low.getValue();
  }
}
