package io.ratiskv.ratis.server.log;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The entries that a follower has appended but not applied.
 *
 * <p>Ratis 3.3.0 keeps each of them on the heap, together with its transaction context, and never
 * frees those that an installed snapshot makes obsolete. This class counts them, and frees the
 * obsolete ones. Thread-safe.
 */
public final class ApplyBacklog {
  /** Counted for each entry besides its data, so that a bound on bytes also bounds their number. */
  public static final int ENTRY_BYTES = 4 << 10;

  /** The size counted for each entry, in bytes, by log index. */
  private final TreeMap<Long, Long> weights = new TreeMap<>();

  private long bytes;

  /** Ratis's concurrent map of transaction contexts; null before {@link #attach}. */
  private volatile @Nullable Map<TermIndex, ?> transactions;

  /**
   * Locates the transaction contexts of the server that owns this backlog.
   *
   * @throws IllegalStateException if they are not accessible
   */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the Ratis field.
  void attach(RaftServer.Division server) {
    try {
      Object manager =
          requireNonNull(RatisInternals.read(server.getClass(), "transactionManager", server));
      transactions =
          (Map<TermIndex, ?>) RatisInternals.read(manager.getClass(), "contexts", manager);
    } catch (ReflectiveOperationException | RuntimeException e) {
      throw new IllegalStateException(
          "cannot access the transactions of Ratis. The server needs Ratis 3.3.0: " + e, e);
    }
  }

  /** Counts an entry that this server has not submitted itself. */
  synchronized void add(LogEntryProto entry) {
    long weight = (long) ENTRY_BYTES + entry.getStateMachineLogEntry().getLogData().size();
    Long truncated = weights.put(entry.getIndex(), weight);
    bytes += weight - (truncated == null ? 0 : truncated);
  }

  /** Frees the entries up to the index of a loaded snapshot. */
  void skip(long snapshotIndex) {
    Map<TermIndex, ?> all = transactions;
    if (all != null) {
      all.keySet().removeIf(entry -> entry.getIndex() <= snapshotIndex);
    }
    release(snapshotIndex);
  }

  /** Frees the entries from an index on, which were removed from the log for a snapshot. */
  public void truncate(long firstRemoved) {
    Map<TermIndex, ?> all = transactions;
    if (all != null) {
      all.keySet().removeIf(entry -> entry.getIndex() >= firstRemoved);
    }
    synchronized (this) {
      Map<Long, Long> removed = weights.tailMap(firstRemoved);
      bytes -= removed.values().stream().mapToLong(Long::longValue).sum();
      removed.clear();
    }
  }

  /** Stops counting the entries up to an index, which have now been applied. */
  synchronized void release(long appliedIndex) {
    Map.Entry<Long, Long> first = weights.firstEntry();
    while (first != null && first.getKey() <= appliedIndex) {
      weights.remove(first.getKey());
      bytes -= first.getValue();
      first = weights.firstEntry();
    }
    notifyAll();
  }

  /** Returns the size of the backlog in bytes, including {@link #ENTRY_BYTES} for each entry. */
  public synchronized long bytes() {
    return bytes;
  }

  /** Waits until an entry is applied, or the timeout has elapsed. May return earlier. */
  @SuppressWarnings("WaitNotInLoop") // The caller rechecks its condition in a loop.
  public synchronized void awaitProgress(long timeoutMillis) throws InterruptedException {
    TimeUnit.MILLISECONDS.timedWait(this, timeoutMillis);
  }
}
