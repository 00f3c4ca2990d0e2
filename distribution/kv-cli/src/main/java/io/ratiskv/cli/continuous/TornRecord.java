package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFormat.Frame;
import io.ratiskv.statemachine.runtime.Sectors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Recognizes what a power failure leaves of a record that was not synced. The file can have its new
 * length, but zeros instead of the record's end or of some of its {@linkplain Sectors sectors}.
 * Each record is synced before the next is written, so no other record can follow.
 *
 * <p>Each method consumes the stream of the rest of the file.
 */
final class TornRecord {
  private static final int BUFFER_BYTES = 1 << 13;

  private TornRecord() {}

  /**
   * Returns whether a record with an invalid frame is torn. Its length is unknown, so the bytes
   * that the largest record could have must contain no frame.
   *
   * @param offset the position of the frame in the file
   */
  static boolean lacksFrame(byte[] frame, long offset, InputStream rest) throws IOException {
    byte[] body = rest.readNBytes(Frame.MAX_BODY_BYTES);
    byte[] bytes = ByteBuffer.allocate(frame.length + body.length).put(frame).put(body).array();
    boolean isCutShort = LogFormat.endsInZeros(frame) && isZero(body, body.length);
    if (!isCutShort && !lacksSectorOfFrame(bytes, offset)) {
      return false;
    }
    for (int at = 1; at + Frame.BYTES <= bytes.length; at++) {
      if (LogFormat.isFrame(Arrays.copyOfRange(bytes, at, at + Frame.BYTES))) {
        return false;
      }
    }
    return isZero(rest);
  }

  /**
   * A frame begins with the body's length, whose first bytes are often zeros anyway. If only they
   * are in the first sector, that sector is missing only if other bytes there repair the frame.
   */
  private static boolean lacksSectorOfFrame(byte[] bytes, long offset) {
    int inFirstSector = Sectors.BYTES - (int) (offset % Sectors.BYTES);
    if (inFirstSector >= Integer.BYTES || !isZero(bytes, inFirstSector)) {
      return Sectors.firstMissing(bytes, offset, 0, Frame.BYTES) >= 0;
    }
    byte[] frame = Arrays.copyOf(bytes, Frame.BYTES);
    int step = 1 << (Byte.SIZE * (Integer.BYTES - inFirstSector));
    for (int size = Frame.decode(frame).bodyBytes(); size <= Frame.MAX_BODY_BYTES; size += step) {
      ByteBuffer.wrap(frame).putInt(size);
      if (LogFormat.isFrame(frame)) {
        return true;
      }
    }
    return Sectors.firstMissing(bytes, offset, inFirstSector, Frame.BYTES) >= 0;
  }

  /**
   * Returns whether a record with an intact frame and a corrupt body is torn.
   *
   * @param offset the position of the body in the file
   */
  static boolean lacksBody(byte[] body, long offset, InputStream rest) throws IOException {
    // The last, partial sector may have only a zero that belongs to the checksum.
    int to = body.length - (int) ((offset + body.length) % Sectors.BYTES);
    return (LogFormat.endsInZeros(body) || Sectors.firstMissing(body, offset, 0, to) >= 0)
        && isZero(rest);
  }

  private static boolean isZero(InputStream in) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
      if (!isZero(buffer, length)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isZero(byte[] bytes, int length) {
    return Arrays.equals(bytes, 0, length, new byte[length], 0, length);
  }
}
