package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;

/**
 * Where an engine keeps its snapshots: {@link SnapshotFiles} or {@link
 * io.ratiskv.statemachine.database.DiskSnapshots}. Only the applying thread may call a method,
 * unless it is marked as thread-safe.
 */
public interface SnapshotStorage extends StateMachineStorage, AutoCloseable {
  /**
   * Loads the state at startup.
   *
   * @return null if there is no snapshot and none is needed
   * @throws DamagedSnapshotsException if a snapshot is needed and none is usable
   */
  SnapshotReader.@Nullable Loaded load() throws IOException;

  /** Makes the snapshot that the leader sent durable, loads it, and deletes obsolete files. */
  SnapshotReader.Loaded install() throws IOException;

  /** Returns the state of a server that starts from the first entry of the log. */
  KvState createEmpty() throws IOException;

  /**
   * Starts a snapshot in the background. The caller must hold the apply lock, and {@link
   * #isBeingWritten} must be false.
   *
   * @param logBytes the size of the entries since the last snapshot
   * @param request completed with the snapshot's index once it is on disk, or exceptionally
   */
  void begin(KvState state, TermIndex applied, long logBytes, CompletableFuture<Long> request);

  boolean isBeingWritten();

  /**
   * Waits until the engine can take the next entry. The caller must not hold the apply lock.
   *
   * @param isDue returns whether the snapshot policy asks for a snapshot
   * @return whether a snapshot must begin before that entry
   */
  default boolean awaitCapacity(BooleanSupplier isDue) {
    return false;
  }

  /** Returns whether the engine needs a snapshot to free disk space. Thread-safe. */
  default boolean isSnapshotWanted() {
    return false;
  }

  /** Returns how much time spent in apply makes a snapshot due, because a restart repeats it. */
  default long maxReplayNanos() {
    return Long.MAX_VALUE;
  }

  /** Waits until {@link #isDueAtClose} can be called. The caller must not hold the apply lock. */
  default void prepareClose() {}

  /** Returns whether a snapshot must begin before a shutdown at this applied index. */
  default boolean isDueAtClose(long appliedIndex) {
    return false;
  }

  /**
   * Checks that the engine can hold a snapshot, of which only the header is needed. Thread-safe.
   *
   * @throws IOException if it cannot; the message gives the sizes and the remedy
   */
  void checkCapacity(SnapshotFile snapshot) throws IOException;

  /** Returns the index up to which the log may be purged; -1 if that cannot have changed. */
  long purgeable(LogRetention retention);

  /**
   * Returns the index of the oldest snapshot that is kept, up to which no restart needs the log; -1
   * if there is none. Thread-safe.
   */
  long coveredIndex();

  /** Returns the most entries that the log retains for another member. Thread-safe. */
  default long maxRetainedEntries() {
    return Long.MAX_VALUE;
  }

  /** Returns how many bytes a snapshot writes even if little has changed. Thread-safe. */
  long latestBytes();

  /** Returns the state of the engine. Thread-safe; may block on the disk. */
  EngineStatus status();

  /** Opens the newest snapshot. Thread-safe. */
  SnapshotContent openLatest() throws IOException;

  /** Returns the counts of the snapshots taken. Thread-safe. */
  SnapshotCounts counts();

  @Override
  void close();

  /**
   * Forces a snapshot that has just arrived to disk. Ratis is about to replace the old snapshots
   * and the log with it, without an fsync.
   */
  void forceReceived() throws IOException;
}
