package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A summary of a Raft log on disk.
 *
 * <p>Ratis refuses to start if a crash tore the last entry. Yet it starts silently after corruption
 * that loses acknowledged entries: it drops everything after a length that points beyond the end of
 * the file, it accepts closed segments with fewer entries than their name states, and it deletes a
 * segment whose header is zeros. So the log is checked, and {@link #repair repaired}, before Ratis
 * opens it.
 *
 * @param segments the number of files
 * @param firstIndex the index of the first entry; -1 if there is none
 * @param lastIndex the index of the last entry; -1 if there is none
 * @param lastTerm the term of the last entry; -1 if there is none
 * @param tornBytes the size of a torn write after the last entry, which is removed when the server
 *     starts
 */
public record RaftLog(
    int segments, long firstIndex, long lastIndex, long lastTerm, long tornBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(RaftLog.class);

  /** All file names that Ratis reads as segments, including some that it never creates. */
  private static final Pattern RATIS_SEGMENT_NAME =
      Pattern.compile("log_(\\d+-\\d+|inprogress_\\d+(\\..*)?)");

  private static final Pattern NAME =
      Pattern.compile("log_(?:inprogress_)?(\\d{1,18})(?:-(\\d{1,18}))?");

  /**
   * A file of the log: {@code log_FIRST-LAST} if it is closed, {@code log_inprogress_FIRST} if it
   * is open, which only the last segment can be.
   *
   * @param last the index of the last entry; {@code Long.MAX_VALUE} if the segment is open
   */
  record Segment(Path file, long first, long last) {
    boolean isOpen() {
      return last == Long.MAX_VALUE;
    }
  }

  /** Receives each intact entry, in order. */
  interface Visitor {
    void visit(LogEntryProto entry) throws IOException;
  }

  /** Rejects a log that is intact by itself, but does not match other files. */
  interface Check {
    void check(RaftLog log) throws IOException;
  }

  /**
   * What other files say about the log. It is asked only about a damaged log, because it may open
   * the database.
   */
  interface Committed {
    Committed UNKNOWN = () -> -1;

    /** Returns the last index that is known to be committed, or -1. */
    long index() throws IOException;
  }

  /** Returns the number of intact entries. */
  public long entries() {
    return lastIndex < 0 ? 0 : lastIndex - firstIndex + 1;
  }

  /**
   * Reads and checks a log. Changes nothing.
   *
   * @param segments its segments, in order
   * @throws DataDirectoryException at the first corruption that a crash cannot explain
   */
  static RaftLog read(List<Segment> segments, Committed committed, @Nullable Visitor visitor)
      throws IOException {
    return read(segments, committed, visitor, null);
  }

  /**
   * Checks a log, removes a {@link TornWrite} at its end, and completes an interrupted truncation.
   * Afterwards the whole log is durable, including what a killed process wrote without an fsync:
   * Ratis assumes that everything it finds is durable. Nothing else may use the directory
   * meanwhile.
   *
   * @param directory the directory of the segments; it may be absent
   * @param beforeRepair another check that the log must pass first
   * @return a summary of the log before the repair
   * @throws DataDirectoryException if the log has any other corruption; nothing is changed then
   * @throws IOException if the file system fails; the server must not start then either
   */
  static RaftLog repair(Path directory, Committed committed, Check beforeRepair)
      throws IOException {
    RaftLog found = read(segments(directory), committed, null, beforeRepair);
    if (Files.isDirectory(directory)) {
      DurableFiles.forceDirectory(directory);
    }
    return found;
  }

  /**
   * Scans the log, holding one segment at a time in memory.
   *
   * @param beforeRepair null if nothing may be changed
   */
  private static RaftLog read(
      List<Segment> segments,
      Committed committed,
      @Nullable Visitor visitor,
      @Nullable Check beforeRepair)
      throws IOException {
    checkContiguous(segments);
    long first = -1;
    long last = -1;
    long term = -1;
    SegmentScan lastScan = null;
    for (Segment segment : segments) {
      boolean isLast = segment.equals(segments.getLast());
      SegmentScan scan = SegmentScan.of(segment, isLast, committed, visitor);
      if (scan.next() > segment.first()) {
        first = first < 0 ? segment.first() : first;
        last = scan.next() - 1;
        term = scan.lastTerm();
      }
      lastScan = isLast ? scan : null;
    }
    long torn = lastScan == null ? 0 : lastScan.tornBytes();
    RaftLog log = new RaftLog(segments.size(), first, last, term, torn);
    if (beforeRepair != null) {
      beforeRepair.check(log);
      if (lastScan != null) {
        repairLast(segments.getLast(), lastScan, last);
      }
    }
    return log;
  }

  /** Repairs the last segment, the only one that a crash can leave incomplete. */
  private static void repairLast(Segment segment, SegmentScan scan, long lastIndex)
      throws IOException {
    if (segment.isOpen()) {
      repair(segment, scan);
    } else if (lastIndex < segment.last()) {
      Files.move(
          segment.file(),
          segment.file().resolveSibling("log_" + segment.first() + "-" + lastIndex));
    }
  }

  private static void repair(Segment segment, SegmentScan scan) throws IOException {
    try (FileChannel channel = FileChannel.open(segment.file(), StandardOpenOption.WRITE)) {
      if (scan.tornBytes() > 0) {
        channel.truncate(scan.end());
        LOG.warn(
            "the first torn Raft log entry, {}, is incomplete after a crash, and nothing shows that it"
                + " was committed. Truncated {} bytes from {} at offset {}",
            scan.next(),
            scan.tornBytes(),
            segment.file(),
            scan.end());
      }
      channel.force(true);
    }
  }

  /** Returns the segments in log order; none if the directory is absent. */
  static List<Segment> segments(Path directory) throws IOException {
    List<Path> misnamed = new ArrayList<>();
    List<Segment> segments = segments(directory, misnamed::add);
    if (!misnamed.isEmpty()) {
      Path file = misnamed.get(0);
      throw DataDirectoryException.lost(
          file,
          "log_FIRST-LAST or log_inprogress_FIRST as the name",
          String.valueOf(file.getFileName()));
    }
    return segments;
  }

  /** Like {@link #segments(Path)}, but only reports a segment whose name Ratis would not create. */
  static List<Segment> segments(Path directory, Consumer<Path> misnamed) throws IOException {
    List<Segment> segments = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.toList()) {
          String name = String.valueOf(file.getFileName());
          if (RATIS_SEGMENT_NAME.matcher(name).matches()) {
            segment(file, name).ifPresentOrElse(segments::add, () -> misnamed.accept(file));
          }
        }
      }
    }
    segments.sort(Comparator.comparingLong(Segment::first).thenComparingLong(Segment::last));
    return segments;
  }

  private static void checkContiguous(List<Segment> segments) throws DataDirectoryException {
    for (int i = 1; i < segments.size(); i++) {
      Segment before = segments.get(i - 1);
      Segment next = segments.get(i);
      if (next.first() <= before.last()) {
        throw leftovers(before, next);
      }
      if (next.first() != before.last() + 1) {
        throw DataDirectoryException.lost(
            next.file(),
            "a segment that continues " + before.file(),
            "one that begins with entry " + next.first());
      }
    }
  }

  /**
   * Describes segments that overlap. A copy over an earlier copy keeps the segment that was open
   * then. A rejoin helps too, so the data counts as lost.
   */
  private static DataDirectoryException leftovers(Segment before, Segment next) {
    return new DataDirectoryException(
        ("%s overlaps %s; nothing was changed. Such leftovers remain if a data directory is copied"
                + " over an earlier copy. Copy the stopped server's directory again, into an empty"
                + " directory or with 'rsync -a --delete'. If the original is gone, let the server"
                + " rejoin the cluster. %s")
            .formatted(
                next.file(), before.file().getFileName(), DamagedSnapshotsException.LAST_COPY),
        true);
  }

  private static Optional<Segment> segment(Path file, String name) {
    Matcher numbers = NAME.matcher(name);
    if (numbers.matches()) {
      long first = Long.parseLong(numbers.group(1));
      String end = numbers.group(2);
      long last = end == null ? Long.MAX_VALUE : Long.parseLong(end);
      if (first <= last) {
        return Optional.of(new Segment(file, first, last));
      }
    }
    return Optional.empty();
  }
}
