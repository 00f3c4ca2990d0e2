package io.ratiskv.ratis.server;

import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Reads the log entries that this server has applied, for a continuous backup. They are committed,
 * and therefore equal on all servers. Thread-safe.
 */
public final class AppliedLog {
  /** The size of a reply, unless a single entry is larger. */
  private static final int REPLY_BYTES = 1 << 20;

  private static final int ENTRY_OVERHEAD_BYTES = 24;

  /** The last applied entry, and the state's version and epoch after it. */
  private record Applied(TermIndex entry, long version, long epoch) {}

  private final RaftLog log;
  private final KvStateMachine machine;

  public AppliedLog(RatisRaft raft) {
    this.log = raft.division.getRaftLog();
    this.machine = raft.machine();
  }

  /**
   * Reads entries, and holds the log from the first of them on. Blocks on the disk and on the apply
   * lock.
   *
   * @param firstIndex 0 for the entry after the last applied one
   * @throws IOException if a segment is unreadable, as it is if it was purged meanwhile
   */
  public ReadLogReply.Builder read(long firstIndex) throws IOException {
    Applied applied = applied();
    long last = applied.entry().getIndex();
    long first = firstIndex == 0 ? last + 1 : firstIndex;
    machine.snapshots().retention().backup().renew(first);
    ReadLogReply.Builder reply =
        ReadLogReply.newBuilder()
            .setEpoch(applied.epoch())
            .setFirstIndex(first)
            .setAppliedIndex(last)
            .setAppliedVersion(applied.version());
    addLog(reply, log, applied.entry());
    return reply;
  }

  /** Adds what a log has from the reply's first index up to the last applied entry. */
  static void addLog(ReadLogReply.Builder reply, RaftLog log, TermIndex applied)
      throws IOException {
    long first = reply.getFirstIndex();
    long last = applied.getIndex();
    // While a snapshot is installed, the log can still have entries that were never committed.
    if (first <= last + 1 && applied.equals(log.getTermIndex(last))) {
      addChecksum(reply, log, first - 1);
      addEntries(reply, log, first, last);
    }
  }

  private Applied applied() {
    AtomicReference<Applied> found = new AtomicReference<>();
    var _ =
        machine
            .applied()
            .readAt(
                0,
                state ->
                    found.set(
                        new Applied(
                            machine.getLastAppliedTermIndex(),
                            state.version(),
                            state.clusterEpoch())));
    Applied applied = found.get();
    if (applied == null) {
      throw AdminFailures.retryable("the server has not loaded its data yet");
    }
    return applied;
  }

  private static void addChecksum(ReadLogReply.Builder reply, RaftLog log, long index)
      throws IOException {
    LogEntryProto entry = log.get(index);
    if (entry != null) {
      CRC32C checksum = new CRC32C();
      checksum.update(dataOf(entry).asReadOnlyByteBuffer());
      reply.setPreviousChecksum((int) checksum.getValue());
    }
  }

  private static void addEntries(ReadLogReply.Builder reply, RaftLog log, long first, long last)
      throws IOException {
    long bytes = 0;
    for (long index = first; index <= last; index++) {
      LogEntryProto entry = log.get(index);
      if (entry == null) {
        return;
      }
      bytes += dataOf(entry).size() + ENTRY_OVERHEAD_BYTES;
      if (index > first && bytes > REPLY_BYTES) {
        return;
      }
      reply.addEntriesBuilder().setTerm(entry.getTerm()).setData(dataOf(entry));
    }
  }

  private static ByteString dataOf(LogEntryProto entry) {
    return entry.getStateMachineLogEntry().getLogData();
  }
}
