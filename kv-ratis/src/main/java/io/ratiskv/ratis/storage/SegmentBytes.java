package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one segment of Ratis's log, which may be damaged. {@code
 * SegmentedRaftLogOutputStream} writes:
 *
 * <pre>
 * header    8 bytes  "RaftLog1"
 * entries   each:
 *   length    varint   of the content, 1 to 5 bytes
 *   content            a LogEntryProto, which begins with:
 *     08        1 byte   the tag of the term
 *     term      varint
 *     10        1 byte   the tag of the index; entry 0 has neither tag nor index
 *     index     varint
 *   checksum  4 bytes  big-endian CRC32C of length and content
 * zeros     to the end of the file, whose space is allocated in advance
 * </pre>
 */
class SegmentBytes {
  static final int HEADER_BYTES = 8;

  private static final byte[] HEADER = "RaftLog1".getBytes(US_ASCII);
  private static final int CHECKSUM_BYTES = 4;
  private static final int TERM_TAG = 0x08;
  private static final int INDEX_TAG = 0x10;

  /** The fields of a log entry: term, index, and one of several kinds of content. */
  private static final int ENTRY_FIELDS = 3;

  private final byte[] data;
  private final int written;

  /** The content of an entry, which may reach beyond the end of the file. */
  record Content(int start, int length) {
    long end() {
      return (long) start + length;
    }

    /** Returns the offset after the entry's checksum. */
    long entryEnd() {
      return end() + CHECKSUM_BYTES;
    }
  }

  /** An entry whose checksum matches its content. */
  record Intact(Content content, TermIndex position) {
    /** Returns the offset after the entry. */
    int end() {
      return (int) content.entryEnd();
    }
  }

  SegmentBytes(byte[] data) {
    this.data = data;
    int last = data.length;
    while (last > 0 && data[last - 1] == 0) {
      last--;
    }
    this.written = last;
  }

  /** Reads a whole file onto the heap. */
  static SegmentBytes read(Path file) throws IOException {
    // A channel would keep memory of the same size outside the heap.
    try (InputStream in = new FileInputStream(file.toFile())) {
      return new SegmentBytes(in.readAllBytes());
    } catch (IOException e) {
      throw new IOException("can't read " + file + ": " + e.getMessage(), e);
    }
  }

  byte[] data() {
    return data;
  }

  /** Returns the offset after the last byte that isn't zero. */
  int written() {
    return written;
  }

  /** Returns whether the file begins with this many bytes of the header. */
  boolean hasHeader(int bytes) {
    return bytes <= data.length && Arrays.equals(data, 0, bytes, HEADER, 0, bytes);
  }

  /** Locates an entry's content from its length prefix; returns null if that is invalid. */
  @Nullable Content contentAt(int entry) {
    CodedInputStream in = read(entry, data.length);
    try {
      int length = in.readRawVarint32();
      int bytes = in.getTotalBytesRead();
      // Ratis never writes a varint with more bytes than necessary.
      return length > 0 && bytes == CodedOutputStream.computeUInt32SizeNoTag(length)
          ? new Content(entry + bytes, length)
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  boolean isIntact(Content content) {
    return content.entryEnd() <= data.length && hasChecksum(content, data.length);
  }

  /** Parses the content of an intact entry. */
  LogEntryProto parse(Content content) throws IOException {
    return LogEntryProto.parser().parseFrom(data, content.start(), content.length());
  }

  /** Returns the term and index of the entry whose content starts at this offset, or null. */
  @Nullable TermIndex positionAt(int content) {
    try {
      CodedInputStream in = read(content, data.length);
      return in.readTag() != TERM_TAG
          ? null
          : TermIndex.valueOf(in.readUInt64(), in.readTag() == INDEX_TAG ? in.readUInt64() : 0);
    } catch (IOException e) {
      return null;
    }
  }

  /** Returns whether the bytes from {@code entry} to {@code limit} can begin this entry. */
  boolean isPrefix(int entry, int limit, long index) {
    Content content = contentAt(entry);
    CodedInputStream in = read(entry, limit);
    try {
      return in.readRawVarint32() > 0
          && content != null
          && in.readRawVarint32() == TERM_TAG
          && in.readRawVarint64() >= 0
          && (index == 0 || (in.readRawVarint32() == INDEX_TAG && in.readRawVarint64() == index))
          && hasChecksum(content, limit);
    } catch (IOException e) {
      // Valid if the data ends inside one of these varints; otherwise it is malformed.
      return in.getTotalBytesRead() == limit - entry
          && (content == null || hasChecksum(content, limit));
    }
  }

  /**
   * Searches for the first entry that is intact, apart from its length prefix. A value with the
   * bytes of an entry can be found too.
   *
   * @param entry the offset at which entry {@code index} should begin
   * @return that entry or a later one; null if there is none
   */
  @Nullable Intact findIntact(int entry, long index) {
    for (int at = entry + 1; at < written; at++) {
      TermIndex found = data[at] == TERM_TAG ? positionAt(at) : null;
      // Each entry in between takes at least a byte. This cheap check avoids most checksums.
      if (found != null && found.getIndex() >= index && found.getIndex() - index < at - entry) {
        Content content = intactByItsFields(at);
        if (content != null) {
          return new Intact(content, found);
        }
      }
    }
    return null;
  }

  /** Returns the content if the checksum matches for the length that its own fields imply. */
  private @Nullable Content intactByItsFields(int start) {
    CodedInputStream in = read(start, data.length);
    try {
      for (int field = 0; field < ENTRY_FIELDS && in.skipField(in.readTag()); field++) {
        Content content = new Content(start, in.getTotalBytesRead());
        if (isIntact(content)) {
          return content;
        }
      }
    } catch (IOException e) {
      // No entry begins there.
    }
    return null;
  }

  /**
   * Returns whether the checksum bytes before {@code limit} match. The expected checksum covers the
   * content and its given length, regardless of the length prefix in the file.
   */
  private boolean hasChecksum(Content content, int limit) {
    if (content.end() >= limit) {
      return true;
    }
    CRC32C expected = new CRC32C();
    int rest = content.length();
    for (; rest > 0x7f; rest >>>= 7) {
      expected.update(rest | 0x80);
    }
    expected.update(rest);
    expected.update(data, content.start(), content.length());
    int from = (int) content.end();
    int bytes = Math.min(CHECKSUM_BYTES, limit - from);
    byte[] checksum = ByteBuffer.allocate(CHECKSUM_BYTES).putInt((int) expected.getValue()).array();
    return Arrays.equals(checksum, 0, bytes, data, from, from + bytes);
  }

  private CodedInputStream read(int from, int to) {
    return CodedInputStream.newInstance(data, from, to - from);
  }
}
