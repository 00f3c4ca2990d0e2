package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.map.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/** Reads the sections of a snapshot, verifying each checksum before the content is parsed. */
final class SectionReader {
  private final String name;
  private final InputStream in;

  private long offset;

  /** The offset of the current section. */
  private long start;

  private long count;
  private byte type;
  private byte[] content = Bytes.NONE;

  /** A stream over {@link #content}, for reading its items. */
  private CodedInputStream items = CodedInputStream.newInstance(content);

  /** Reads an item of a section. */
  interface Item {
    void read() throws IOException;
  }

  /** Starts reading a snapshot, and checks its magic number. */
  SectionReader(String name, InputStream in) throws IOException {
    this.name = name;
    this.in = in;
    byte[] magic = read(SnapshotFormat.MAGIC.length, "the magic number");
    if (!Arrays.equals(magic, SnapshotFormat.MAGIC)) {
      throw corrupt("the magic number of a snapshot", "other bytes");
    }
  }

  /** Reads the next section and returns its type. */
  byte next() throws IOException {
    start = offset;
    ByteBuffer frame = ByteBuffer.wrap(read(SnapshotFormat.FRAME_BYTES, "a section"));
    type = frame.get();
    int length = frame.getInt();
    if (type < SnapshotFormat.HEADER || type > SnapshotFormat.EXPIRIES) {
      throw corrupt("a section of type 1 to 8", "type " + type);
    }
    if (length < 0 || length > SnapshotFormat.MAX_SECTION_BYTES) {
      throw corrupt(
          "a section of at most " + SnapshotFormat.MAX_SECTION_BYTES + " bytes",
          Integer.toUnsignedLong(length) + " bytes");
    }
    content = read(length, "a section of " + length + " bytes");
    CRC32C checksum = new CRC32C();
    checksum.update(frame.array());
    checksum.update(content);
    int stored = ByteBuffer.wrap(read(SnapshotFormat.CHECKSUM_BYTES, "a checksum")).getInt();
    if (stored != (int) checksum.getValue()) {
      throw corrupt(
          String.format("a section with the checksum %08x", stored),
          String.format("one with %08x", (int) checksum.getValue()));
    }
    items = CodedInputStream.newInstance(content);
    count++;
    return type;
  }

  byte type() {
    return type;
  }

  byte[] content() {
    return content;
  }

  /** Reads all items of the current section. */
  void each(Item item) throws IOException {
    try {
      do {
        item.read();
      } while (!items.isAtEnd());
    } catch (CorruptSnapshotException e) {
      throw e;
    } catch (IOException e) {
      throw corrupt("complete items in the section", String.valueOf(e.getMessage()));
    }
  }

  /** Returns the unread items of the current section. */
  CodedInputStream items() {
    return items;
  }

  /** Reads a varint, and throws if it is not between {@code min} and {@code max}, inclusive. */
  long number(String what, long min, long max) throws IOException {
    long number = items.readUInt64();
    if (number < min || number > max) {
      throw corrupt("a " + what + " from " + min + " to " + max, Long.toUnsignedString(number));
    }
    return number;
  }

  /** Checks that the current section is the END section and that the file ends with it. */
  void end() throws IOException {
    if (type != SnapshotFormat.END || content.length != Long.BYTES) {
      throw corrupt("the end section", "a section of type " + type);
    }
    long sections = ByteBuffer.wrap(content).getLong();
    if (sections != count - 1) {
      throw corrupt(sections + " sections", Long.toString(count - 1));
    }
    if (in.read() >= 0) {
      start = offset;
      throw corrupt("the end of the file", "more bytes");
    }
  }

  private byte[] read(int length, String what) throws IOException {
    byte[] bytes = new byte[length];
    int found = in.readNBytes(bytes, 0, length);
    if (found < length) {
      throw corrupt(what, "the end of the file after " + found + " bytes");
    }
    offset += length;
    return bytes;
  }

  CorruptSnapshotException corrupt(String expected, String found) {
    return new CorruptSnapshotException(name, start, expected, found);
  }
}
