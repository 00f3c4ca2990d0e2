package io.ratiskv.cli.continuous;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;

/** The parts of a log file: a header, and records. Each part ends with its CRC32C. */
final class LogFormat {
  static final byte[] MAGIC = "RKV-LOG\0".getBytes(US_ASCII);

  /** The format version of the whole directory. */
  static final int VERSION = 1;

  static final int CHECKSUM_BYTES = Integer.BYTES;

  private static final int BUFFER_BYTES = 1 << 16;

  private LogFormat() {}

  /**
   * The start of a file. It describes the previous file, so that a reader can tell a missing file
   * from a gap, and can find a time without reading all entries.
   *
   * @param previousIndex the last entry of the previous file; 0 if there was no file
   * @param previousMillis the latest time of any entry in the previous file; 0 if there is none
   */
  record Header(long epoch, long firstIndex, long previousIndex, long previousMillis) {
    static final int BYTES = MAGIC.length + Integer.BYTES + 4 * Long.BYTES + CHECKSUM_BYTES;

    byte[] encode() {
      ByteBuffer bytes = ByteBuffer.allocate(BYTES).put(MAGIC).putInt(VERSION).putLong(epoch);
      return withChecksum(bytes.putLong(firstIndex).putLong(previousIndex).putLong(previousMillis));
    }

    static Header decode(byte[] encoded) {
      ByteBuffer in = ByteBuffer.wrap(encoded).position(MAGIC.length + Integer.BYTES);
      return new Header(in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
  }

  /**
   * The start of a record. It has its own checksum, so that an altered length cannot make the rest
   * of a file look like an incomplete record.
   *
   * @param bodyBytes the length of the compressed entries, with their checksum
   * @param version the version after the last entry, or a lower one if that was not known
   * @param millis the time of the last entry that has one; 0 if none has
   */
  record Frame(int bodyBytes, int entries, long firstIndex, long version, long millis) {
    static final int BYTES = 2 * Integer.BYTES + 3 * Long.BYTES + CHECKSUM_BYTES;

    /** Twice what the largest entry needs. */
    static final int MAX_BODY_BYTES = 4 << 20;

    long lastIndex() {
      return firstIndex + entries - 1;
    }

    byte[] encode() {
      ByteBuffer bytes = ByteBuffer.allocate(BYTES).putInt(bodyBytes).putInt(entries);
      return withChecksum(bytes.putLong(firstIndex).putLong(version).putLong(millis));
    }

    static Frame decode(byte[] encoded) {
      ByteBuffer in = ByteBuffer.wrap(encoded);
      return new Frame(in.getInt(), in.getInt(), in.getLong(), in.getLong(), in.getLong());
    }
  }

  /** Returns the record for one or more consecutive entries; see {@link Frame} for the numbers. */
  static byte[] encodeRecord(List<CopiedEntry> entries, long version, long millis)
      throws IOException {
    byte[] compressed = compress(entries);
    byte[] body =
        withChecksum(ByteBuffer.allocate(compressed.length + CHECKSUM_BYTES).put(compressed));
    Frame frame = new Frame(body.length, entries.size(), entries.get(0).index(), version, millis);
    return ByteBuffer.allocate(Frame.BYTES + body.length).put(frame.encode()).put(body).array();
  }

  private static byte[] compress(List<CopiedEntry> entries) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try (OutputStream compressing = new DeflaterOutputStream(bytes, deflater, BUFFER_BYTES)) {
      CodedOutputStream out = CodedOutputStream.newInstance(compressing, BUFFER_BYTES);
      for (CopiedEntry entry : entries) {
        out.writeUInt64NoTag(entry.term());
        out.writeBytesNoTag(entry.data());
      }
      out.flush();
    } finally {
      deflater.end();
    }
    return bytes.toByteArray();
  }

  static List<CopiedEntry> decodeEntries(Frame frame, byte[] body) throws IOException {
    try (InputStream plain =
        new InflaterInputStream(new ByteArrayInputStream(body, 0, body.length - CHECKSUM_BYTES))) {
      CodedInputStream in = CodedInputStream.newInstance(plain, BUFFER_BYTES);
      List<CopiedEntry> entries = new ArrayList<>();
      for (long index = frame.firstIndex(); index <= frame.lastIndex(); index++) {
        entries.add(new CopiedEntry(in.readUInt64(), index, in.readBytes()));
      }
      return entries;
    }
  }

  /** Returns whether a part ends with the checksum of its other bytes. */
  static boolean isIntact(byte[] part) {
    return ByteBuffer.wrap(part).getInt(part.length - CHECKSUM_BYTES) == checksum(part);
  }

  /** Returns whether {@link Frame#BYTES} bytes are an intact frame with a valid length. */
  static boolean isFrame(byte[] part) {
    int bodyBytes = Frame.decode(part).bodyBytes();
    return bodyBytes >= CHECKSUM_BYTES && bodyBytes <= Frame.MAX_BODY_BYTES && isIntact(part);
  }

  /** Returns whether a part ends with the start of its checksum, or none of it, and then zeros. */
  static boolean endsInZeros(byte[] part) {
    int stored = ByteBuffer.wrap(part).getInt(part.length - CHECKSUM_BYTES);
    int zeroBits = Integer.numberOfTrailingZeros(stored) / Byte.SIZE * Byte.SIZE;
    return stored == 0 || (zeroBits > 0 && (stored ^ checksum(part)) >>> zeroBits == 0);
  }

  @SuppressWarnings("ByteBufferBackingArray") // Each part is allocated with its exact size.
  private static byte[] withChecksum(ByteBuffer part) {
    return part.putInt(checksum(part.array())).array();
  }

  private static int checksum(byte[] part) {
    CRC32C checksum = new CRC32C();
    checksum.update(part, 0, part.length - CHECKSUM_BYTES);
    return (int) checksum.getValue();
  }
}
