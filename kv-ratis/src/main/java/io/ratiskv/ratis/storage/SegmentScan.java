package io.ratiskv.ratis.storage;

import static io.ratiskv.ratis.storage.SegmentBytes.HEADER_BYTES;

import io.ratiskv.ratis.storage.RaftLog.Segment;
import io.ratiskv.ratis.storage.SegmentBytes.Content;
import java.io.IOException;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks one segment of Ratis's log from front to back. An open segment may end in a
 * {@link TornWrite}; any other damage is corruption.
 */
final class SegmentScan {
  private final Segment segment;
  private final SegmentBytes bytes;
  private final RaftLog.Committed committed;

  private int end;
  private long next;
  private long lastTerm = -1;
  private boolean isTorn;

  private SegmentScan(Segment segment, RaftLog.Committed committed) throws IOException {
    this.segment = segment;
    this.bytes = SegmentBytes.read(segment.file());
    this.committed = committed;
    this.next = segment.first();
  }

  /**
   * Reads a segment. Throws a {@link DataDirectoryException} for corruption that a crash cannot
   * explain.
   *
   * @param isLast whether it is the last segment of the log
   */
  static SegmentScan of(
      Segment segment,
      boolean isLast,
      RaftLog.Committed committed,
      RaftLog.@Nullable Visitor visitor)
      throws IOException {
    SegmentScan scan = new SegmentScan(segment, committed);
    scan.read(isLast, visitor);
    return scan;
  }

  /** Returns the offset after the last entry that is kept. */
  int end() {
    return end;
  }

  /** Returns the index of the entry that is expected at {@link #end()}. */
  long next() {
    return next;
  }

  /** Returns the term of the last entry that is kept, or -1 if there is none. */
  long lastTerm() {
    return lastTerm;
  }

  /** Returns the size of the torn write without trailing zeros, or 0 if there is none. */
  int tornBytes() {
    return isTorn ? bytes.written() - end : 0;
  }

  private void read(boolean isLast, RaftLog.@Nullable Visitor visitor) throws IOException {
    // A crash may leave an open segment without entries, and with a part of the header.
    boolean isNew = bytes.written() < HEADER_BYTES && segment.isOpen();
    if (!bytes.hasHeader(isNew ? bytes.written() : HEADER_BYTES)) {
      // Ratis deletes a segment without a header, even one with acknowledged entries.
      throw corruption("the header \"RaftLog1\"", "other bytes");
    }
    if (isNew) {
      return;
    }
    end = HEADER_BYTES;
    // In a closed segment, Ratis reads nothing after the last entry in its name.
    while (next <= segment.last() && end < bytes.written()) {
      Content content = bytes.contentAt(end);
      if (content == null || !bytes.isIntact(content)) {
        checkTornWrite();
        isTorn = true;
        return;
      }
      TermIndex found = bytes.positionAt(content.start());
      if (found == null || found.getIndex() != next) {
        throw corruption("entry " + next, found == null ? "no entry" : "entry " + found.getIndex());
      }
      if (visitor != null) {
        visitor.visit(bytes.parse(content));
      }
      lastTerm = found.getTerm();
      end = (int) content.entryEnd();
      next++;
    }
    // Ratis truncates a segment, which is then the last one, before it renames it.
    int length = bytes.data().length;
    boolean isTruncated = isLast && end == length && next > segment.first();
    if (!segment.isOpen() && next <= segment.last() && !isTruncated) {
      throw corruption("entry " + next, end < length ? "zeros" : "the end of the file");
    }
  }

  /**
   * A write that is cut short leaves a shorter log, which {@link CommitRecord} and {@link
   * SupersededLog} judge. Missing sectors can hide intact entries from them.
   */
  private void checkTornWrite() throws IOException {
    TornWrite write = new TornWrite(bytes, end, next);
    if (segment.isOpen() && write.isCutShort()) {
      return;
    }
    if (!segment.isOpen() || !write.lacksSectors()) {
      throw corruption("entry " + next + " or a torn write of it", "other bytes");
    }
    if (committed.index() >= next) {
      throw DataDirectoryException.lost(
          segment.file() + ", offset " + end,
          "entry " + next + ", which the server had committed and synced",
          "sectors of zeros",
          CommitRecord.LOST_BY_DISK);
    }
  }

  private DataDirectoryException corruption(String expected, String found) {
    return DataDirectoryException.lost(segment.file() + ", offset " + end, expected, found);
  }
}
