package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is in the log of a Raft group, in numbers.
 *
 * <p>Ratis refuses to start with a last entry that a crash cut short. On the other hand it starts
 * without a word after damage that loses acknowledged entries: it drops everything after a length
 * that points beyond the end of the file, it accepts closed segments with fewer entries than their
 * name says, and it deletes a segment whose header is zeros. So the log is checked, and {@link
 * #repair repaired}, before Ratis opens it.
 *
 * @param segments the number of files
 * @param firstIndex of the first entry; -1 if there is none
 * @param lastIndex of the last entry; -1 if there is none
 * @param lastTerm of the last entry; -1 if there is none
 * @param tornBytes what a crash left of one more entry, which is removed when the server starts
 */
public record RaftLog(
    int segments, long firstIndex, long lastIndex, long lastTerm, long tornBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(RaftLog.class);

  /** All names that Ratis takes for those of segments, including some that it never gives. */
  private static final Pattern FOR_RATIS =
      Pattern.compile("log_(\\d+-\\d+|inprogress_\\d+(\\..*)?)");

  private static final Pattern NAME =
      Pattern.compile("log_(?:inprogress_)?(\\d{1,18})(?:-(\\d{1,18}))?");

  /**
   * A file of the log: {@code log_FIRST-LAST} if it is closed, {@code log_inprogress_FIRST} if it
   * is open, which only the last can be.
   *
   * @param last index of the last entry; the highest number if the segment is open
   */
  record Segment(Path file, long first, long last) {
    boolean isOpen() {
      return last == Long.MAX_VALUE;
    }
  }

  /** Gets each whole entry, in order. */
  interface Visitor {
    void visit(LogEntryProto entry) throws IOException;
  }

  /** The number of whole entries. */
  public long entries() {
    return lastIndex < 0 ? 0 : lastIndex - firstIndex + 1;
  }

  /**
   * Reads and checks a log. Changes nothing.
   *
   * @param folder with its segments; it may be absent
   * @throws DataDirectoryException at the first damage that can't come from a crash
   */
  static RaftLog read(Path folder, Visitor visitor) throws IOException {
    return read(folder, visitor, false);
  }

  /**
   * Checks a log, and removes the last entry if a crash cut it short. Afterwards the whole log is
   * durable, also what a killed process had written but not forced: Ratis takes all that it finds
   * for durable. Nothing else may use the folder meanwhile.
   *
   * @param folder with its segments; it may be absent
   * @return what it had before
   * @throws DataDirectoryException if the log has any other damage; nothing was changed then
   * @throws IOException if the file system fails; the server must not start then either
   */
  static RaftLog repair(Path folder) throws IOException {
    RaftLog found = read(folder, null, true);
    if (Files.isDirectory(folder)) {
      DurableFiles.forceFolder(folder);
    }
    return found;
  }

  /** Holds one segment at a time in memory. */
  private static RaftLog read(Path folder, @Nullable Visitor visitor, boolean repairs)
      throws IOException {
    List<Segment> segments = segments(folder);
    long first = -1;
    long last = -1;
    long term = -1;
    long torn = 0;
    for (Segment segment : segments) {
      SegmentScan scan = SegmentScan.of(segment, visitor);
      if (scan.next() > segment.first()) {
        first = first < 0 ? segment.first() : first;
        last = scan.next() - 1;
        term = scan.lastTerm();
      }
      torn = scan.tornBytes();
      // It comes last, so all others have been found good by then.
      if (repairs && segment.isOpen()) {
        repair(segment, scan);
      }
    }
    return new RaftLog(segments.size(), first, last, term, torn);
  }

  private static void repair(Segment segment, SegmentScan scan) throws IOException {
    try (FileChannel channel = FileChannel.open(segment.file(), StandardOpenOption.WRITE)) {
      if (scan.tornBytes() > 0) {
        channel.truncate(scan.end());
        LOG.warn(
            "the last Raft log entry, {}, is incomplete after a crash and was never acknowledged."
                + " Truncated {} bytes from {} at offset {}",
            scan.next(),
            scan.tornBytes(),
            segment.file(),
            scan.end());
      }
      channel.force(true);
    }
  }

  /** In the order of their entries, each of which continues the one before. */
  private static List<Segment> segments(Path folder) throws IOException {
    List<Segment> segments = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (Stream<Path> files = Files.list(folder)) {
        for (Path file : files.toList()) {
          String name = String.valueOf(file.getFileName());
          if (FOR_RATIS.matcher(name).matches()) {
            segments.add(segment(file, name));
          }
        }
      }
    }
    segments.sort(Comparator.comparingLong(Segment::first).thenComparing(Segment::last));
    for (int i = 1; i < segments.size(); i++) {
      Segment before = segments.get(i - 1);
      Segment next = segments.get(i);
      if (next.first() != before.last() + 1) {
        throw DataDirectoryException.lost(
            next.file(),
            "a segment that continues " + before.file(),
            "one that begins with entry " + next.first());
      }
    }
    return segments;
  }

  private static Segment segment(Path file, String name) throws DataDirectoryException {
    Matcher numbers = NAME.matcher(name);
    if (numbers.matches()) {
      long first = Long.parseLong(numbers.group(1));
      String end = numbers.group(2);
      long last = end == null ? Long.MAX_VALUE : Long.parseLong(end);
      if (first <= last) {
        return new Segment(file, first, last);
      }
    }
    throw DataDirectoryException.lost(
        file, "log_FIRST-LAST or log_inprogress_FIRST as the name", name);
  }
}
