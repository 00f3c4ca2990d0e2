package io.ratiskv.ratis.storage;

import static org.apache.ratis.thirdparty.com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static org.apache.ratis.thirdparty.com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.storage.SegmentBytes.Content;
import io.ratiskv.ratis.storage.SegmentBytes.Intact;
import io.ratiskv.statemachine.runtime.Sectors;
import java.io.IOException;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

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
 * an entry if its own data has a sector of zeros, and any damage that begins with a sector of zeros
 * and leaves nothing of the later entries.
 *
 * <p>Two real tears are taken for corruption, which is safe. A lagging follower may be writing
 * entries that a quorum has already committed. And a client may write the bytes of a later log
 * entry as a value.
 */
final class TornWrite {
  private static final int MAX_LENGTH_BYTES = 5;

  /** The tags of three fields of a {@link LogEntry}, and of the two fields of its check. */
  private static final int CHECK_TAG = LogEntry.CHECK_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

  private static final int TIME_TAG = LogEntry.TIME_MILLIS_FIELD_NUMBER << 3;
  private static final int TERM_TAG = LogEntry.TERM_FIELD_NUMBER << 3;
  private static final int INDEX_TAG = DigestCheck.INDEX_FIELD_NUMBER << 3;
  private static final int DIGEST_TAG = DigestCheck.DIGEST_FIELD_NUMBER << 3 | WIRETYPE_FIXED64;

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
    Intact intact = null;
    while (at < bytes.written()) {
      // Consecutive damaged entries share one search, or the time would be quadratic.
      if (at == offset || (intact != null && !isAhead(intact, at, next))) {
        intact = bytes.findIntact(at, next);
        if (intact != null && provesCommit(intact)) {
          return false;
        }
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
    return !hasRemainsThatProveCommit();
  }

  /** Returns whether an entry is the one with this offset and index, or a later one. */
  private static boolean isAhead(Intact entry, int at, long expected) {
    return entry.content().start() > at && entry.position().getIndex() >= expected;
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

  /**
   * Looks for the same proof in entries that are damaged too. It is near the end of an entry, and
   * the time or the term follows it. Random bytes match less than once in 500 GB.
   */
  private boolean hasRemainsThatProveCommit() {
    byte[] data = bytes.data();
    for (int at = offset; at < bytes.written(); at++) {
      if (data[at] == CHECK_TAG) {
        long applied = appliedIndex(data, at + 1);
        if (applied >= index && applied - index < at - offset) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns the index of the {@code DigestCheck} whose length is at this offset; -1 if none is. */
  private static long appliedIndex(byte[] data, int from) {
    CodedInputStream in = CodedInputStream.newInstance(data, from, data.length - from);
    try {
      int length = in.readRawByte();
      long applied = in.readRawByte() == INDEX_TAG ? in.readUInt64() : -1;
      if (in.readRawByte() != DIGEST_TAG) {
        return -1;
      }
      in.skipRawBytes(Long.BYTES);
      boolean hasLength = in.getTotalBytesRead() == 1 + length;
      int next = in.readRawByte();
      return hasLength && (next == TIME_TAG || next == TERM_TAG) ? applied : -1;
    } catch (IOException e) {
      return -1;
    }
  }
}
