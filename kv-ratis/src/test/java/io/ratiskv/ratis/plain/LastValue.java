package io.ratiskv.ratis.plain;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.LifeCycle;

/**
 * A state machine that holds the last written value. A test can delay its loads and truncations.
 */
final class LastValue extends BaseStateMachine {
  /** The last entry of the only snapshot that a test may install. */
  static final TermIndex SNAPSHOT = TermIndex.valueOf(2, 5);

  volatile CompletableFuture<Void> load = CompletableFuture.completedFuture(null);
  volatile CompletableFuture<Void> truncation = CompletableFuture.completedFuture(null);

  private volatile Message value = Message.EMPTY;
  private volatile boolean hasSnapshot;

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    value = Message.valueOf(entry.getStateMachineLogEntry().getLogData());
    updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    return CompletableFuture.completedFuture(value);
  }

  @Override
  public CompletableFuture<Message> query(Message request) {
    return CompletableFuture.completedFuture(value);
  }

  /** Ratis's log worker waits for the result, as it would for a slow disk. */
  @Override
  public CompletableFuture<Void> truncate(long index) {
    return truncation;
  }

  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  @Override
  public void reinitialize() {
    load.join();
    hasSnapshot = true;
  }

  @Override
  public SnapshotInfo getLatestSnapshot() {
    return hasSnapshot ? new FileListSnapshotInfo(List.of(), SNAPSHOT) : null;
  }
}
