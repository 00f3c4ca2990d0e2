package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.SnapshotStorage;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a snapshot starts, and how far the log may be purged after it. Only the applying
 * thread may call a method, unless it is marked as thread-safe.
 */
final class SnapshotScheduler {
  private final SnapshotStorage storage;
  private final SnapshotPolicy policy;
  private final LogLimit limit;
  private final Lock applying;
  private final Supplier<KvState> state;
  private final Supplier<TermIndex> applied;
  private final AtomicReference<@Nullable CompletableFuture<Long>> request =
      new AtomicReference<>();

  /**
   * The entries and bytes applied since the last snapshot started. Written by the applying thread
   * with {@link #applying} held; other threads hold it to read them.
   */
  private long entriesSince;

  private long bytesSince;

  /** The time that applying those entries took. */
  private long nanosSince;

  /** The size of the data when the last snapshot started. */
  private long snapshotDataBytes;

  private volatile SnapshotSpace space = SnapshotSpace.AMPLE;

  /** Whether the last snapshot has left too much log, as after a start with a smaller heap. */
  private volatile boolean isLogTooLong;

  /** The highest snapshot index known to Ratis. A lower index must never be reported. */
  private long reported = RaftLog.INVALID_LOG_INDEX;

  /**
   * Creates a scheduler.
   *
   * @param applying the lock that excludes all use of the state
   * @param applied returns the last applied entry
   */
  SnapshotScheduler(
      SnapshotStorage storage,
      SnapshotPolicy policy,
      LogLimit limit,
      Lock applying,
      Supplier<KvState> state,
      Supplier<TermIndex> applied) {
    this.storage = storage;
    this.policy = policy;
    this.limit = limit;
    this.applying = applying;
    this.state = state;
    this.applied = applied;
  }

  /** Records that a snapshot was loaded. The caller must hold the apply lock. */
  void loaded(long index) {
    resetCounts();
    reported = index;
    isLogTooLong = limit.needsSnapshot(index);
  }

  private void resetCounts() {
    entriesSince = 0;
    bytesSince = 0;
    nanosSince = 0;
    snapshotDataBytes = state.get().dataBytes();
  }

  /** Records the latest measurement of the memory engine's disk. Thread-safe. */
  void adaptTo(SnapshotSpace measured) {
    space = measured;
  }

  private boolean isDueForSpace() {
    return space.isSnapshotDue(bytesSince, snapshotDataBytes - state.get().dataBytes());
  }

  /** Counts an applied entry, and the time it took. The caller must hold the apply lock. */
  void count(int entryBytes, long nanos) {
    entriesSince++;
    bytesSince += entryBytes;
    nanosSince += nanos;
  }

  /** Requests a snapshot; see {@link SnapshotAccess#request}. Thread-safe. */
  CompletableFuture<Long> request() {
    CompletableFuture<Long> created = new CompletableFuture<>();
    CompletableFuture<Long> earlier = request.compareAndExchange(null, created);
    return earlier == null ? created : earlier;
  }

  /**
   * Returns whether a snapshot that a caller or the engine wants has not started yet. Thread-safe.
   */
  boolean isRequested() {
    return request.get() != null || storage.isSnapshotWanted();
  }

  /** Returns whether an idle server should take a snapshot. Thread-safe. */
  boolean isDueWhenIdle() {
    applying.lock();
    try {
      return policy.isDueWhenIdle(bytesSince, storage.latestBytes()) || isDueForSpace();
    } finally {
      applying.unlock();
    }
  }

  /** Starts a snapshot that cannot wait for {@link #afterEntries}. May block. */
  void afterEntry() {
    if (storage.awaitCapacity(this::isDue)) {
      begin();
    }
  }

  /**
   * Starts a snapshot if one is due or requested, once all committed entries are applied.
   *
   * @return a new index up to which the log may be purged, or {@link RaftLog#INVALID_LOG_INDEX}
   */
  long afterEntries(LogRetention retention) {
    long purgeable = storage.purgeable(retention);
    if (!storage.isBeingWritten() && (isDue() || isRequested())) {
      begin();
    }
    limit.enforce(applied.get().getIndex());
    if (purgeable <= reported) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    reported = purgeable;
    return purgeable;
  }

  private boolean isDue() {
    return policy.isDue(bytesSince, entriesSince, storage.latestBytes())
        || isDueForSpace()
        || (isLogTooLong && entriesSince > 0)
        || nanosSince >= storage.maxReplayNanos();
  }

  private void begin() {
    CompletableFuture<Long> requested = request.getAndSet(null);
    CompletableFuture<Long> taken = requested == null ? new CompletableFuture<>() : requested;
    isLogTooLong = false;
    var _ = taken.thenAccept(this::written);
    applying.lock();
    try {
      storage.begin(state.get(), applied.get(), bytesSince, taken);
      resetCounts();
    } finally {
      applying.unlock();
    }
  }

  /** Runs on the thread that wrote a snapshot, because no further entry may arrive. */
  private void written(long index) {
    isLogTooLong = limit.needsSnapshot(index);
    limit.enforce(index);
  }

  /** Returns the most entries that the log retains for another member. Thread-safe. */
  long maxRetainedEntries() {
    return Math.min(limit.maxEntries(), storage.maxRetainedEntries());
  }

  /**
   * Takes a last snapshot if the engine needs one, closes the storage, and fails a pending request.
   * Any thread may call this once.
   *
   * @param isIntact returns whether the state may be saved; called with the apply lock held
   */
  void close(BooleanSupplier isIntact) {
    storage.prepareClose();
    applying.lock();
    try {
      if (isIntact.getAsBoolean() && storage.isDueAtClose(applied.get().getIndex())) {
        begin();
      }
    } finally {
      applying.unlock();
    }
    storage.close();
    CompletableFuture<Long> pending = request.get();
    if (pending != null) {
      pending.completeExceptionally(new IllegalStateException("the server was stopped"));
    }
  }
}
