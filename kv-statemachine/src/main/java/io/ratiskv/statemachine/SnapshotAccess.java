package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import io.ratiskv.statemachine.snapshot.SnapshotCounts;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.SnapshotStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Requests, sends and admits the snapshots of a {@link KvStateMachine}. Thread-safe. */
public final class SnapshotAccess {
  private final SnapshotStorage storage;
  private final SnapshotScheduler scheduler;
  private final AppliedState applied;
  private final LongSteps steps;
  private final Fatal fatal;
  private final LogRetention retention = new LogRetention();

  SnapshotAccess(
      SnapshotStorage storage,
      SnapshotScheduler scheduler,
      AppliedState applied,
      LongSteps steps,
      Fatal fatal) {
    this.storage = storage;
    this.scheduler = scheduler;
    this.applied = applied;
    this.steps = steps;
    this.fatal = fatal;
  }

  /**
   * Requests a snapshot. The applying thread takes it after the entry that it is applying.
   *
   * @return completed with the snapshot's index when it is on disk; exceptionally if that fails, or
   *     the server is stopped first
   */
  public CompletableFuture<Long> request() {
    return scheduler.request();
  }

  /**
   * Returns whether an idle server should take a snapshot, so that it has few entries to replay
   * after a restart.
   */
  public boolean isDueWhenIdle() {
    return scheduler.isDueWhenIdle();
  }

  /** Takes snapshots sooner if the memory engine's disk is short. Call it twice per second. */
  public void adaptTo(SnapshotSpace space) {
    scheduler.adaptTo(space);
  }

  /** Returns whether a requested snapshot has not started yet. */
  public boolean isRequested() {
    return scheduler.isRequested();
  }

  public SnapshotCounts counts() {
    return storage.counts();
  }

  /** Opens the newest snapshot, and tracks it as a long step until it is closed. */
  public SnapshotContent open() throws IOException {
    SnapshotContent content = storage.openLatest();
    KvState state = applied.state();
    long bytes = content.length().orElse(SnapshotFile.estimateLength(state.keys(), state.bytes()));
    return new SnapshotContent(
        content.index(),
        content.length(),
        steps.read("sending a snapshot", bytes, content.bytes()));
  }

  /**
   * Halts the server if it cannot hold a snapshot whose first bytes have arrived. Nothing has been
   * replaced at that point.
   *
   * @throws CorruptSnapshotException if the file has no intact header
   */
  public void admit(SnapshotFile partial) throws CorruptSnapshotException {
    try {
      storage.checkCapacity(partial);
    } catch (CorruptSnapshotException e) {
      throw e;
    } catch (IOException e) {
      if (Files.notExists(partial.file())) {
        // A later transfer has deleted the file, and gets its own check.
        return;
      }
      fatal.halt(
          Fatal.Reason.SNAPSHOT_INSTALL_FAILED,
          "rejected the leader's snapshot, and changed nothing: " + e.getMessage(),
          e);
    }
  }

  public LogRetention retention() {
    return retention;
  }

  /** Returns whether the log that is retained for one of these followers nears its entry limit. */
  public boolean isRetentionHalfUsed(Set<String> followers, long lastIndex) {
    return retention.isHalfUsed(followers, lastIndex, scheduler.maxRetainedEntries());
  }

  /** Returns the state of the storage engine. May block on the disk. */
  public EngineStatus engineStatus() {
    return storage.status();
  }
}
