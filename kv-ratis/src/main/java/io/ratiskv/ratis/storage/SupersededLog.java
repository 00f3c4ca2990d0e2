package io.ratiskv.ratis.storage;

import io.ratiskv.ratis.storage.RaftLog.Segment;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments of a log that a snapshot supersedes, because they do not lead up to it or do not
 * continue it. A crash during an install leaves such segments. Releases before 0.5.0 also kept
 * uncommitted entries next to an installed snapshot, and may have appended valid ones after them.
 *
 * <p>Ratis starts a segment for each term, so a segment is either valid or superseded as a whole.
 *
 * @param segments all segments, in log order
 * @param prefix how many of them are superseded, from the first one on
 * @param isWhole whether the others are superseded too
 */
record SupersededLog(List<Segment> segments, int prefix, boolean isWhole) {
  private static final Logger LOG = LoggerFactory.getLogger(SupersededLog.class);

  /**
   * Compares a log with the last entry of a snapshot. Changes nothing.
   *
   * @param neededFrom the index after the oldest snapshot; a gap below it loses nothing
   * @param trustedFrom the first index whose entry is known to be valid if the log agrees with the
   *     snapshot; segments that end before it count as superseded
   * @throws DataDirectoryException if a segment that it reads is corrupt
   */
  static SupersededLog find(
      List<Segment> segments, TermIndex snapshot, long neededFrom, long trustedFrom)
      throws IOException {
    long index = snapshot.getIndex();
    int prefix = 0;
    int next = 0;
    for (; next < segments.size() && segments.get(next).first() <= index + 1; next++) {
      if (next > 0 && !isContinued(segments, next)) {
        long first = segments.get(next).first();
        if (first > neededFrom && first <= index) {
          // A segment is missing, which the check of the log reports.
          return new SupersededLog(segments, 0, false);
        }
        // Ratis forgets the segments of a purge that has failed, or that an install has dropped.
        prefix = next;
      }
    }
    if (next > 0 && next < segments.size() && !isContinued(segments, next)) {
      // Entries after the snapshot are missing, which the check of the log reports.
      return new SupersededLog(segments, 0, false);
    }
    while (prefix < next && segments.get(prefix).last() < trustedFrom) {
      prefix++;
    }
    for (int i = Math.max(prefix, next - 2); i < next; i++) {
      Segment segment = segments.get(i);
      boolean isLast = i == segments.size() - 1;
      if (segment.last() < index && !isLast) {
        continue;
      }
      SegmentScan scan = SegmentScan.of(segment, isLast, snapshot::getIndex, null);
      long end = scan.next() - 1;
      if (segment.first() > index) {
        boolean isOlder = end >= segment.first() && scan.lastTerm() < snapshot.getTerm();
        return new SupersededLog(segments, prefix, isOlder);
      }
      if (end == index && scan.lastTerm() != snapshot.getTerm()) {
        // A leader may have replaced the entries after this one.
        prefix = i + 1;
      } else if (end < index || scan.lastTerm() != snapshot.getTerm()) {
        return new SupersededLog(segments, prefix, true);
      }
    }
    return new SupersededLog(segments, prefix, false);
  }

  private static boolean isContinued(List<Segment> segments, int next) {
    return segments.get(next).first() == segments.get(next - 1).last() + 1;
  }

  boolean isEmpty() {
    return prefix == 0 && !isWhole;
  }

  /** Returns the segments that stay. */
  List<Segment> kept() {
    return isWhole ? List.of() : segments.subList(prefix, segments.size());
  }

  /** Deletes the superseded segments, in an order in which a crash leaves no valid-looking rest. */
  void delete() throws IOException {
    for (int i = segments.size() - 1; isWhole && i >= prefix; i--) {
      delete(segments.get(i));
    }
    for (Segment segment : segments.subList(0, prefix)) {
      delete(segment);
    }
  }

  private static void delete(Segment segment) throws IOException {
    LOG.info("deleting {}, which a snapshot supersedes", segment.file());
    Files.delete(segment.file());
    DurableFiles.forceParent(segment.file());
  }
}
