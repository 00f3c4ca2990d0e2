package io.ratiskv.ratis.storage;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.storage.SegmentBytes.Content;
import io.ratiskv.ratis.storage.SegmentBytes.Intact;
import io.ratiskv.statemachine.runtime.Sectors;
import java.io.IOException;

/**
 * Decides whether the damaged end of an open segment is a write that was never synced. A server
 * acknowledges an entry only after an fsync, so it may drop such a write. It has one of two shapes:
 *
 * <ul>
 *   <li><b>The write is cut short.</b> The start of one entry is followed by zeros, or by the end
 *       of the file. A flipped bit in a length can look the same: the entry then seems to extend
 *       over the intact entries after it into the zeros. Therefore no intact entry may begin among
 *       the bytes, regardless of its length prefix.
 *   <li><b>The write lacks {@linkplain Sectors sectors}</b>, and may have several entries. Each of
 *       them must be intact, or valid up to a missing sector. A disk can also lose a sector later,
 *       so the first damaged entry must not be known as committed. Each entry of a leader has the
 *       digest of the last entry that the leader had applied, which proves that.
 * </ul>
 *
 * <p>Some cases are ambiguous. If zeros overwrite the end of an acknowledged log, or a sector of
 * entries that nothing shows to be committed, it looks like a crash. So does other damage to such
 * an entry if its own data has a sector of zeros.
 *
 * <p>Two real tears are taken for corruption, which is safe. A lagging follower may be writing
 * entries that a quorum has already committed. And a client may write the bytes of a later log
 * entry as a value.
 */
final class TornWrite {
  private static final int MAX_LENGTH_BYTES = 5;

  private final SegmentBytes bytes;
  private final int offset;
  private final long index;

  /** Examines a segment from its first entry that is not intact, given by offset and index. */
  TornWrite(SegmentBytes bytes, int offset, long index) {
    this.bytes = bytes;
    this.offset = offset;
    this.index = index;
  }

  boolean isCutShort() {
    return bytes.isPrefix(offset, bytes.written(), index)
        && bytes.findIntact(offset, index) == null;
  }

  /** Returns whether missing sectors explain all damage, and no later entry proves a commit. */
  boolean lacksSectors() {
    int at = offset;
    long next = index;
    while (at < bytes.written()) {
      Intact intact = bytes.findIntact(at, next);
      if (intact != null && provesCommit(intact)) {
        return false;
      }
      Content content = bytes.contentAt(at);
      if (intact == null || !intact.content().equals(content)) {
        int intactFrom = intact == null ? Integer.MAX_VALUE : intact.content().start();
        if (!isTornEntry(at, next, intactFrom)) {
          return false;
        }
      } else if (intact.position().getIndex() != next) {
        return false;
      }
      if (content != null) {
        at = (int) Math.min(content.entryEnd(), bytes.written());
        next++;
      } else if (intact != null) {
        // The length is missing, so the entries up to this one cannot be located.
        at = intact.end();
        next = intact.position().getIndex() + 1;
      } else {
        break;
      }
    }
    return true;
  }

  /**
   * Returns whether an entry is valid up to a missing sector or the end of the data.
   *
   * @param intactFrom where the content of the next intact entry begins
   */
  private boolean isTornEntry(int at, long expected, int intactFrom) {
    Content content = bytes.contentAt(at);
    long end = content == null ? (long) at + MAX_LENGTH_BYTES : content.entryEnd();
    int missing = Sectors.firstMissing(bytes.data(), 0, at, (int) Math.min(end, bytes.written()));
    int stored = missing < 0 ? bytes.written() : missing;
    return bytes.isPrefix(at, stored, expected) && intactFrom >= (content == null ? stored : end);
  }

  /** Returns whether the leader created this entry after it had applied the first damaged one. */
  private boolean provesCommit(Intact entry) {
    try {
      LogEntry own =
          LogEntry.parseFrom(bytes.parse(entry.content()).getStateMachineLogEntry().getLogData());
      return own.hasCheck() && own.getCheck().getIndex() >= index;
    } catch (IOException e) {
      // No server has written it, so it is no part of a torn write either.
      return true;
    }
  }
}
