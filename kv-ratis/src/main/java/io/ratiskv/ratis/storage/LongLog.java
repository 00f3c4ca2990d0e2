package io.ratiskv.ratis.storage;

import io.ratiskv.ratis.storage.RaftLog.Segment;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.snapshot.LogMemory;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * Handles a log that is too long for the heap, as a larger heap or a release before 0.10.0 can
 * leave it. Ratis loads the index of the whole log before it can purge any of it.
 *
 * <p>A server that could start must not be rejected. So the only margin is a sixteenth of the heap,
 * without which the garbage collector stalls.
 */
final class LongLog {
  /** The heap of a server without data or log. */
  private static final long SERVER_BYTES = 12 << 20;

  /** A key of the memory engine, besides its bytes and those of its value. */
  private static final long KEY_BYTES = 45;

  /**
   * The size of a log.
   *
   * @param heapBytes the most that it takes while it is loaded and replayed
   */
  private record Size(long entries, long fileBytes, long heapBytes) {}

  private LongLog() {}

  /**
   * Deletes the segments that the newest snapshot covers, if the log would nearly fill the heap.
   *
   * @throws IOException if the rest does not fit either; nothing is changed then
   */
  static void fit(RaftDirectory raft, long heapBytes, boolean isOnDisk) throws IOException {
    long share = MemoryShare.LOG.of(heapBytes);
    long otherBytes = SERVER_BYTES + (isOnDisk ? 0 : dataBytes(raft));
    Size whole = measure(RaftLog.segments(raft.log()));
    if (whole.heapBytes() <= Math.max(share, heapBytes / 4 * 3 - otherBytes)) {
      return;
    }
    SupersededLog covered = raft.coveredLog();
    raft.check(RaftLog.read(covered.kept(), raft::committed, null).lastTerm());
    Size rest = measure(covered.kept());
    if (rest.heapBytes() > Math.max(share, heapBytes - heapBytes / 16 - otherBytes)) {
      // The replay may add data, and the garbage collector needs space.
      long neededBytes = (otherBytes + rest.heapBytes() + rest.fileBytes()) / 2 * 3;
      throw new IOException(
          String.format(
              "the Raft log has %s entries, too many for a heap of %s MiB; nothing was changed."
                  + " Start the server once with -Xmx%sm (in KV_JAVA_OPTS for kv). After its next"
                  + " snapshot, it can return to the smaller heap",
              rest.entries(), heapBytes >> 20, neededBytes >> 20));
    }
    covered.delete();
  }

  private static Size measure(List<Segment> segments) throws IOException {
    long entries = 0;
    long fileBytes = 0;
    long lastCached = 0;
    long mostCached = 0;
    for (Segment segment : segments) {
      long count = entries(segment);
      long bytes = Files.size(segment.file());
      entries += count;
      fileBytes += bytes;
      mostCached = Math.max(mostCached, lastCached);
      lastCached = bytes + count * LogMemory.CACHE_BYTES;
    }
    // Ratis caches the last segment from the start, and each other one while it replays it.
    return new Size(entries, fileBytes, entries * LogMemory.INDEX_BYTES + mostCached + lastCached);
  }

  private static long entries(Segment segment) throws IOException {
    try {
      long next =
          segment.isOpen()
              ? SegmentScan.of(segment, true, RaftLog.Committed.UNKNOWN, null).next()
              : segment.last() + 1;
      return next - segment.first();
    } catch (DataDirectoryException e) {
      // Reported when the log is checked.
      return 0;
    }
  }

  private static long dataBytes(RaftDirectory raft) throws IOException {
    List<SnapshotFile> snapshots = SnapshotFile.list(raft.snapshots());
    if (snapshots.isEmpty()) {
      return 0;
    }
    try {
      SnapshotSummary header = SnapshotReader.header(snapshots.get(0).file());
      return header.bytes() + KEY_BYTES * header.keys();
    } catch (CorruptSnapshotException e) {
      // Reported when the snapshot is loaded.
      return 0;
    }
  }
}
