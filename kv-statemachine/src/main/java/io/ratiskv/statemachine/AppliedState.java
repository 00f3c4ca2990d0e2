package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The state that a {@link KvStateMachine} has applied, and the <em>apply lock</em>, which lets
 * other threads read it between two entries. Any thread may call the public methods.
 */
public final class AppliedState {
  static final int MAX_WAITING_READERS = 1024;

  private record WaitingReader(long index, Consumer<KvState> reader) {}

  private final LongSupplier appliedIndex;

  /** Held while an entry is applied, and during {@link #readAt}. */
  private final ReentrantLock applying = new ReentrantLock();

  /** Replaced by the applying thread when a snapshot is installed. */
  private volatile KvState state = KvState.empty();

  /**
   * This flag and {@link #isLoading} show whether {@link #state} is a placeholder, and why. Both
   * are written with {@link #applying} held.
   */
  private volatile boolean isEmpty = true;

  private volatile boolean isLoading;

  /** Whether {@link #state} may hold part of an entry. Guarded by {@link #applying}. */
  private boolean hasFailed;

  /** When the last entry was applied or a snapshot was loaded, by {@link System#nanoTime}. */
  private volatile long appliedNanos = System.nanoTime();

  /** Guarded by {@link #applying}. */
  private final Queue<WaitingReader> waiting =
      new PriorityQueue<>(Comparator.comparingLong(WaitingReader::index));

  AppliedState(LongSupplier appliedIndex) {
    this.appliedIndex = appliedIndex;
  }

  /**
   * Returns the applied state. Installing a snapshot replaces the object.
   *
   * <p>While {@link #isEmpty} or {@link #isLoading} is true, this is a placeholder without data,
   * and {@link #readAt} returns false. A placeholder's feature level is never above the cluster's,
   * and its epoch is the cluster's or 0.
   */
  public KvState state() {
    return state;
  }

  /** Returns whether this server has neither loaded a snapshot nor applied an entry. */
  public boolean isEmpty() {
    return isEmpty;
  }

  /** Returns whether the state was dropped for a snapshot that is being loaded. */
  public boolean isLoading() {
    return isLoading;
  }

  /**
   * Returns when an entry was last applied or a snapshot loaded, by {@link System#nanoTime}.
   * Thread-safe. A caller that reads {@link #state} first and then this time never gets a time
   * older than that state.
   */
  public long appliedNanos() {
    return appliedNanos;
  }

  /**
   * Passes the state to {@code reader} if all entries up to {@code index} are applied and none has
   * failed; otherwise returns false. No entry is applied meanwhile, so {@code reader} must be
   * quick.
   *
   * <p>Any thread may call this, but it must not hold a lock that {@code reader} or an {@link
   * EntryListener} takes. Both are called with this class's lock held, which is therefore the
   * outermost.
   */
  public boolean readAt(long index, Consumer<KvState> reader) {
    applying.lock();
    try {
      if (hasFailed) {
        // An embedded server keeps running for a moment, with half of a transaction in its state.
        return false;
      }
      if (isEmpty || isLoading || appliedIndex.getAsLong() < index) {
        return false;
      }
      reader.accept(state);
      return true;
    } finally {
      applying.unlock();
    }
  }

  /**
   * Like {@link #readAt}, but if {@code index} is not applied yet, the applying thread calls {@code
   * reader} after that entry. If the server stops first, it is never called.
   *
   * @return false if there is no state, or {@value #MAX_WAITING_READERS} readers are waiting
   */
  public boolean readOnceApplied(long index, Consumer<KvState> reader) {
    applying.lock();
    try {
      return readAt(index, reader)
          || (isIntact()
              && waiting.size() < MAX_WAITING_READERS
              && waiting.add(new WaitingReader(index, reader)));
    } finally {
      applying.unlock();
    }
  }

  /**
   * Runs a task while no entry is applied, unless that would mean waiting; then returns false. The
   * task's calls of {@link #readAt} therefore never wait. The rules of that method apply.
   */
  public boolean tryBetweenEntries(Runnable task) {
    if (!applying.tryLock()) {
      return false;
    }
    try {
      task.run();
      return true;
    } finally {
      applying.unlock();
    }
  }

  Lock lock() {
    return applying;
  }

  /** Sets the state of a server that starts without a snapshot. The caller must hold the lock. */
  void begin(KvState empty) {
    state = empty;
    isEmpty = false;
  }

  /** Sets the state that a snapshot has. The caller must hold the lock. */
  void loaded(KvState snapshot) {
    appliedNanos = System.nanoTime();
    state = snapshot;
    isEmpty = false;
    isLoading = false;
  }

  /** Frees the old data, so that the heap need not hold it together with the new data. */
  void drop() {
    applying.lock();
    try {
      isLoading = true;
      state = KvState.empty(state.clusterEpoch(), state.featureLevel());
    } finally {
      applying.unlock();
    }
  }

  /** Records that an entry starts to be applied. The caller must hold the lock. */
  void entryStarted() {
    appliedNanos = System.nanoTime();
  }

  /** Calls the readers that have waited for the applied index. The caller must hold the lock. */
  void entryEnded() {
    while (!waiting.isEmpty()
        && isIntact()
        && waiting.element().index <= appliedIndex.getAsLong()) {
      waiting.remove().reader.accept(state);
    }
  }

  /** Records that an entry has failed, which ends all reads. The caller must hold the lock. */
  void entryFailed() {
    hasFailed = true;
  }

  /** Ends all reads, and lets nothing of the state be saved at shutdown, as in a crash. */
  public void abandon() {
    lock().lock();
    try {
      entryFailed();
    } finally {
      lock().unlock();
    }
  }

  /** Returns whether the state may be saved. The caller must hold the lock. */
  boolean isIntact() {
    return !isEmpty && !isLoading && !hasFailed;
  }
}
