package io.ratiskv.cli.continuous;

import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The newest facts that a backup knows about its cluster's history. A server that was reset to an
 * older copy of its disk keeps its epoch, so only these facts tell its new history from the copied
 * one. They outlive the files that they came from.
 *
 * @param last the last copied entry
 * @param lastWrite the last copied entry with data. It has a time, which makes it unique, whereas
 *     Raft's own entries are all alike
 * @param backup the newest full backup
 * @param version the highest version that is known to be copied
 */
record KnownHistory(
    @Nullable CopiedEntry last,
    @Nullable CopiedEntry lastWrite,
    @Nullable SnapshotSummary backup,
    long version) {
  static final KnownHistory NONE = new KnownHistory(null, null, null, 0);

  KnownHistory with(LogWriter log) {
    return new KnownHistory(
        later(last, log.last()),
        later(lastWrite, log.lastWrite()),
        backup,
        Math.max(version, log.version()));
  }

  KnownHistory with(SnapshotSummary other) {
    return backup != null && backup.index() > other.index()
        ? this
        : new KnownHistory(last, lastWrite, other, Math.max(version, other.version()));
  }

  private static @Nullable CopiedEntry later(
      @Nullable CopiedEntry one, @Nullable CopiedEntry other) {
    return one == null || (other != null && other.index() > one.index()) ? other : one;
  }

  /** Returns the last entry that is known to be committed; 0 if there is none. */
  long index() {
    return Math.max(last == null ? 0 : last.index(), backup == null ? 0 : backup.index());
  }

  private long term() {
    return Math.max(last == null ? 0 : last.term(), backup == null ? 0 : backup.term());
  }

  /** Returns from where on a server's log is worth comparing; {@link Long#MAX_VALUE} if nowhere. */
  long comparisonIndex() {
    if (lastWrite != null) {
      return lastWrite.index();
    }
    return backup == null ? Long.MAX_VALUE : backup.index();
  }

  /** Returns whether a server lacks some of this history. It may merely lag. */
  boolean isAheadOf(ReadLogReply reply) {
    return reply.getAppliedIndex() < index() || reply.getAppliedVersion() < version;
  }

  /** Returns whether a full backup lacks some of this history. */
  boolean isAheadOf(SnapshotSummary full) {
    return full.index() < index() || full.version() < version || full.term() < term();
  }

  /** Returns the first entry of a reply that cannot belong to this history. */
  OptionalLong contradiction(ReadLogReply reply) {
    long index = reply.getFirstIndex() - 1;
    CopiedEntry previous = at(index);
    if (previous != null
        && reply.hasPreviousChecksum()
        && reply.getPreviousChecksum() != previous.checksum()) {
      return OptionalLong.of(index);
    }
    for (ReadLogReply.Entry entry : reply.getEntriesList()) {
      CopiedEntry own = at(++index);
      if ((own != null && !own.equals(new CopiedEntry(entry.getTerm(), index, entry.getData())))
          || (backup != null && index == backup.index() && entry.getTerm() != backup.term())
          || (index > index() && entry.getTerm() < term())) {
        return OptionalLong.of(index);
      }
    }
    return OptionalLong.empty();
  }

  private @Nullable CopiedEntry at(long index) {
    if (last != null && last.index() == index) {
      return last;
    }
    return lastWrite != null && lastWrite.index() == index ? lastWrite : null;
  }
}
