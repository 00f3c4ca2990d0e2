package io.ratiskv.statemachine;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The data of the entries that a follower has appended but not applied.
 *
 * <p>Ratis 3.3.0 keeps a transaction on the heap for each of them, and never frees those that an
 * installed snapshot makes obsolete. So the transactions only refer to their data, which this class
 * counts and releases. Thread-safe.
 */
public final class ApplyBacklog {
  /** Counted for each entry besides its data, so that a bound on bytes also bounds their number. */
  public static final int ENTRY_BYTES = 4 << 10;

  private final TreeMap<Long, Data> entries = new TreeMap<>();
  private long bytes;

  private static final class Data {
    private final long weight;
    private volatile @Nullable ByteString content;

    Data(ByteString content) {
      this.weight = (long) ENTRY_BYTES + content.size();
      this.content = content;
    }
  }

  /** Builds the transaction of an entry that this server has not submitted itself. */
  TransactionContext add(LogEntryProto entry, TransactionContext.Builder transaction) {
    Data data = new Data(entry.getStateMachineLogEntry().getLogData());
    synchronized (this) {
      Data truncated = entries.put(entry.getIndex(), data);
      bytes += data.weight - (truncated == null ? 0 : truncated.weight);
    }
    LogEntryProto.Builder header = entry.toBuilder();
    header.getStateMachineLogEntryBuilder().clearLogData();
    return transaction.setLogEntry(header.build()).build().setStateMachineContext(data);
  }

  /** Returns the data of any transaction that has not been released. */
  static ByteString dataOf(TransactionContext transaction) {
    if (!(transaction.getStateMachineContext() instanceof Data data)) {
      return transaction.getLogEntry().getStateMachineLogEntry().getLogData();
    }
    ByteString content = data.content;
    if (content == null) {
      throw new IllegalStateException("its data was released before it was applied");
    }
    return content;
  }

  /** Frees the entries up to an index, which the state now includes. */
  synchronized void release(long appliedIndex) {
    Map.Entry<Long, Data> first = entries.firstEntry();
    while (first != null && first.getKey() <= appliedIndex) {
      entries.remove(first.getKey());
      first.getValue().content = null;
      bytes -= first.getValue().weight;
      first = entries.firstEntry();
    }
    notifyAll();
  }

  /** Returns the size of the backlog in bytes, including {@link #ENTRY_BYTES} for each entry. */
  public synchronized long bytes() {
    return bytes;
  }

  /** Waits until an entry is applied, or the timeout has elapsed. May return earlier. */
  @SuppressWarnings("WaitNotInLoop") // The caller has the loop.
  public synchronized void awaitProgress(long timeoutMillis) throws InterruptedException {
    TimeUnit.MILLISECONDS.timedWait(this, timeoutMillis);
  }
}
