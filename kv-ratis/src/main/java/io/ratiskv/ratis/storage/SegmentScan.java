package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.ratis.storage.RaftLog.Segment;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads one segment of Ratis's log from front to back. {@code SegmentedRaftLogOutputStream} writes:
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
 *
 * <p>A server acknowledges an entry after an fsync. So after a crash, the intact entries are
 * followed by the start of one more entry and then by zeros, or by the end of the file. A flipped
 * bit in a length can look the same: the entry then seems to extend over the intact entries after
 * it into the zeros. Therefore the bytes must be the start of the expected entry, and no intact
 * entry may begin among them, regardless of its length prefix. Anything else is corruption.
 *
 * <p>Two cases are ambiguous. If zeros have overwritten the end of an acknowledged log, it looks
 * like a crash. And if a client writes the bytes of a later log entry as a value, and the server
 * crashes while it writes that value, the server refuses to start, which is safe.
 */
final class SegmentScan {
  private static final byte[] HEADER = "RaftLog1".getBytes(US_ASCII);
  private static final int CHECKSUM_BYTES = 4;
  private static final int TERM_TAG = 0x08;
  private static final int INDEX_TAG = 0x10;

  /** The fields of a log entry: term, index, and one of several kinds of content. */
  private static final int ENTRY_FIELDS = 3;

  private final Segment segment;
  private final byte[] data;

  /** The offset after the last byte that isn't zero. */
  private final int written;

  private int end;
  private long next;
  private long lastTerm = -1;
  private boolean isTorn;

  private SegmentScan(Segment segment, byte[] data) {
    this.segment = segment;
    this.data = data;
    this.next = segment.first();
    int last = data.length;
    while (last > 0 && data[last - 1] == 0) {
      last--;
    }
    this.written = last;
  }

  /**
   * Reads a segment. Throws a {@link DataDirectoryException} for corruption that a crash cannot
   * explain.
   *
   * @param isLast whether it is the last segment of the log
   */
  static SegmentScan of(Segment segment, boolean isLast, RaftLog.@Nullable Visitor visitor)
      throws IOException {
    SegmentScan scan;
    // A channel would keep memory of the same size outside the heap.
    try (InputStream in = new FileInputStream(segment.file().toFile())) {
      scan = new SegmentScan(segment, in.readAllBytes());
    } catch (IOException e) {
      throw new IOException("can't read " + segment.file() + ": " + e.getMessage(), e);
    }
    scan.read(isLast, visitor);
    return scan;
  }

  /** Returns the offset after the last intact entry. */
  int end() {
    return end;
  }

  /** Returns the index of the entry that is expected at {@link #end()}. */
  long next() {
    return next;
  }

  /** Returns the term of the last intact entry, or -1 if there is none. */
  long lastTerm() {
    return lastTerm;
  }

  /** Returns the size of the torn entry without trailing zeros, or 0 if there is none. */
  int tornBytes() {
    return isTorn ? written - end : 0;
  }

  private void read(boolean isLast, RaftLog.@Nullable Visitor visitor) throws IOException {
    int bytes = Math.min(written, HEADER.length);
    // A crash may leave an open segment without entries, and with a part of the header.
    boolean isNew = bytes < HEADER.length && segment.isOpen();
    if (!Arrays.equals(data, 0, bytes, HEADER, 0, isNew ? bytes : HEADER.length)) {
      // Ratis deletes a segment without a header, even one with acknowledged entries.
      throw corruption("the header \"RaftLog1\"", "other bytes");
    }
    if (isNew) {
      return;
    }
    end = HEADER.length;
    // In a closed segment, Ratis reads nothing after the last entry in its name.
    while (next <= segment.last() && end < written) {
      Content content = content();
      if (content == null || !isIntact(content)) {
        isTorn = segment.isOpen() && isTornWrite(content);
        if (!isTorn) {
          throw corruption("entry " + next + " or a torn write of it", "other bytes");
        }
        return;
      }
      TermIndex found = positionAt(content.start());
      if (found == null || found.getIndex() != next) {
        throw corruption("entry " + next, found == null ? "no entry" : "entry " + found.getIndex());
      }
      if (visitor != null) {
        visitor.visit(LogEntryProto.parser().parseFrom(data, content.start(), content.length()));
      }
      lastTerm = found.getTerm();
      end = (int) content.end() + CHECKSUM_BYTES;
      next++;
    }
    // Ratis truncates a segment, which is then the last one, before it renames it.
    boolean isTruncated = isLast && end == data.length && next > segment.first();
    if (!segment.isOpen() && next <= segment.last() && !isTruncated) {
      throw corruption("entry " + next, end < data.length ? "zeros" : "the end of the file");
    }
  }

  private DataDirectoryException corruption(String expected, String found) {
    return DataDirectoryException.lost(segment.file() + ", offset " + end, expected, found);
  }

  /** The content of an entry, which may reach beyond the end of the file. */
  private record Content(int start, int length) {
    long end() {
      return (long) start + length;
    }
  }

  private CodedInputStream read(int from, int to) {
    return CodedInputStream.newInstance(data, from, to - from);
  }

  /** Locates the next entry's content from its length prefix; returns null if that is invalid. */
  private @Nullable Content content() {
    CodedInputStream in = read(end, data.length);
    try {
      int length = in.readRawVarint32();
      int bytes = in.getTotalBytesRead();
      // Ratis never writes a varint with more bytes than necessary.
      return length > 0 && bytes == CodedOutputStream.computeUInt32SizeNoTag(length)
          ? new Content(end + bytes, length)
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  private boolean isIntact(Content content) {
    return content.end() + CHECKSUM_BYTES <= data.length && hasChecksum(content, data.length);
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

  /** Returns the term and index of the entry whose content starts at this offset, or null. */
  private @Nullable TermIndex positionAt(int content) {
    try {
      CodedInputStream in = read(content, data.length);
      return in.readTag() != TERM_TAG
          ? null
          : TermIndex.valueOf(in.readUInt64(), in.readTag() == INDEX_TAG ? in.readUInt64() : 0);
    } catch (IOException e) {
      return null;
    }
  }

  /** Returns whether the next entry, which is not intact, was torn by a crash. */
  private boolean isTornWrite(@Nullable Content content) {
    return beginsLikeNext(content != null)
        && (content == null || hasChecksum(content, written))
        && !hasIntactEntry();
  }

  /** Returns whether the written bytes are a valid prefix of the next entry. */
  private boolean beginsLikeNext(boolean hasLength) {
    CodedInputStream in = read(end, written);
    try {
      return in.readRawVarint32() > 0
          && hasLength
          && in.readRawVarint32() == TERM_TAG
          && in.readRawVarint64() >= 0
          && (next == 0 || (in.readRawVarint32() == INDEX_TAG && in.readRawVarint64() == next));
    } catch (IOException e) {
      // Valid if the data ends inside one of these varints; otherwise it is malformed.
      return in.getTotalBytesRead() == written - end;
    }
  }

  /** Returns whether the next entry or a later one is intact, apart from its length prefix. */
  private boolean hasIntactEntry() {
    for (int at = end + 1; at < written; at++) {
      TermIndex found = data[at] == TERM_TAG ? positionAt(at) : null;
      long ahead = found == null ? -1 : found.getIndex() - next;
      // Each entry in between takes at least a byte. This cheap check avoids most checksums.
      if (ahead >= 0 && ahead < at - end && isIntactByItsFields(at)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the checksum matches for the length that the entry's own fields imply. */
  private boolean isIntactByItsFields(int start) {
    CodedInputStream in = read(start, data.length);
    try {
      for (int field = 0; field < ENTRY_FIELDS && in.skipField(in.readTag()); field++) {
        if (isIntact(new Content(start, in.getTotalBytesRead()))) {
          return true;
        }
      }
    } catch (IOException e) {
      // No entry begins there.
    }
    return false;
  }
}
