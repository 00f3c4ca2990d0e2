package io.ratiskv.ratis.storage;

import io.ratiskv.ratis.storage.RaftLog.Segment;
import io.ratiskv.ratis.storage.SegmentBytes.Intact;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a damaged log that continue a snapshot, up to the first one that is damaged or
 * missing. Damage to entries that the snapshot covers does not matter. Changes no file.
 */
final class IntactLog {
  private final TermIndex snapshot;
  private final RaftLog.Visitor visitor;

  private TermIndex last;
  private long lastKnownIndex;

  /** Why the entry after {@link #last} was not taken; null if there is no trace of that entry. */
  private @Nullable String fault;

  private IntactLog(TermIndex snapshot, RaftLog.Visitor visitor) {
    this.snapshot = snapshot;
    this.visitor = visitor;
    this.last = snapshot;
  }

  /**
   * Passes those entries to a visitor, holding one segment at a time in memory.
   *
   * @param segments in log order; they may overlap or have gaps
   * @param snapshot the last entry of the snapshot
   */
  static IntactLog read(List<Segment> segments, TermIndex snapshot, RaftLog.Visitor visitor)
      throws IOException {
    IntactLog log = new IntactLog(snapshot, visitor);
    for (Segment segment : segments) {
      log.read(segment);
    }
    return log;
  }

  /** Returns the last entry that was taken, or else the last one of the snapshot. */
  TermIndex last() {
    return last;
  }

  /** Returns the highest index that a file name or an entry shows, whether taken or not. */
  long lastKnownIndex() {
    return lastKnownIndex;
  }

  /** Says why no further entry was taken; empty if the log just ends. */
  Optional<String> fault() {
    return Optional.ofNullable(fault);
  }

  private long next() {
    return last.getIndex() + 1;
  }

  private void read(Segment segment) throws IOException {
    if (segment.last() < next()) {
      return;
    }
    if (segment.first() > next()) {
      stop("no segment before " + segment.file() + " has entry " + next());
    }
    // A segment that overlaps the taken entries may be left from another history.
    boolean continues =
        last.equals(snapshot) ? segment.first() <= next() : segment.first() == next();
    if (continues || segment.isOpen()) {
      scan(segment, continues);
    }
    if (!segment.isOpen()) {
      lastKnownIndex = Math.max(lastKnownIndex, segment.last());
    }
  }

  private void scan(Segment segment, boolean continues) throws IOException {
    SegmentBytes bytes = SegmentBytes.read(segment.file());
    boolean takes = continues;
    int at = SegmentBytes.HEADER_BYTES;
    long index = segment.first();
    while (index <= segment.last() && (at < bytes.written() || !segment.isOpen())) {
      Intact entry = bytes.findIntact(at, index);
      if (entry == null || entry.position().getIndex() > segment.last()) {
        lastKnownIndex = Math.max(lastKnownIndex, index);
        stop(damaged(segment, index, at));
        return;
      }
      TermIndex found = entry.position();
      if (takes && found.getIndex() >= snapshot.getIndex()) {
        boolean isInPlace = index < next() || entry.content().equals(bytes.contentAt(at));
        if (found.getIndex() > next() || !isInPlace) {
          stop(damaged(segment, index, at));
          takes = false;
        } else if (contradicts(found)) {
          stop(segment.file() + " has entries of term " + found.getTerm() + " that were replaced");
          takes = false;
        } else if (found.getIndex() == next()) {
          visitor.visit(bytes.parse(entry.content()));
          last = found;
          fault = null;
        }
      }
      lastKnownIndex = Math.max(lastKnownIndex, found.getIndex());
      at = entry.end();
      index = found.getIndex() + 1;
    }
  }

  /** A crash during the installation of a snapshot can leave entries that it has replaced. */
  private boolean contradicts(TermIndex entry) {
    return entry.getIndex() == snapshot.getIndex()
        ? entry.getTerm() != snapshot.getTerm()
        : entry.getTerm() < last.getTerm();
  }

  private static String damaged(Segment segment, long index, int offset) {
    return "entry %s is damaged or incomplete, at offset %s of %s"
        .formatted(index, offset, segment.file());
  }

  private void stop(String reason) {
    fault = fault == null ? reason : fault;
  }
}
