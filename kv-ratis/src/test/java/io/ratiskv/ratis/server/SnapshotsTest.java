package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LogListener;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests snapshot requests that Ratis does not act on immediately. */
class SnapshotsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final BlockingQueue<Object> wakes = new LinkedBlockingQueue<>();

  /** This state machine has no storage directory, so its snapshots fail. */
  private final KvStateMachine machine =
      new KvStateMachine(
          SnapshotPolicy.DEFAULT,
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> {
            throw new AssertionError(message, cause);
          },
          new LogListener() {},
          entry -> {},
          () -> {});

  private final FakeRatis ratis =
      new FakeRatis("n1")
          .answer("getStateMachine", machine)
          .answer("getLastAppliedIndex", 7L)
          .answer("getNextIndex", 8L)
          .answer(
              "snapshotManagementAsync",
              request -> {
                wakes.add(request);
                return null;
              });

  private final Snapshots snapshots = new Snapshots(ratis.raft());

  @Test
  void ratisIsAskedAgainUntilItStartsTheSnapshot() throws InterruptedException {
    CompletableFuture<Long> taken = snapshots.take();
    for (int i = 0; i < 3; i++) {
      awaitWake();
      assertThat(taken).isNotDone();
      snapshots.check();
    }
    machine.takeSnapshot();
    assertThat(machine.snapshots().isRequested()).isFalse();
    assertThat(taken).failsWithin(TIMEOUT);
  }

  @Test
  void aCancelledRequestDoesNotCancelOthers() throws InterruptedException {
    CompletableFuture<Long> mine = snapshots.take();
    CompletableFuture<Long> others = snapshots.take();
    mine.cancel(false);
    awaitWake();
    assertThat(others).isNotDone();
    machine.takeSnapshot();
    assertThat(others).failsWithin(TIMEOUT);
  }

  @Test
  void aServerThatHasNoDataYetHasNoSnapshotToOffer() {
    ratis.answer("getLastAppliedIndex", -1L);
    assertThat(snapshots.take()).isNotDone();
  }

  /** Ratis does not ask the state machine for a snapshot that would add no entry. */
  @Test
  void aRequestIsSatisfiedByTheSnapshotThatWasAlreadyBeingWritten() {
    CompletableFuture<Long> taken = snapshots.take();
    StateMachine withSnapshot =
        new BaseStateMachine() {
          @Override
          public SnapshotInfo getLatestSnapshot() {
            return new FileListSnapshotInfo(List.of(), 1, 7);
          }
        };
    ratis.answer("getStateMachine", withSnapshot);

    snapshots.check();

    assertThat(taken).isCompletedWithValue(7L);
  }

  private void awaitWake() throws InterruptedException {
    assertThat(wakes.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isNotNull();
  }

  /**
   * Runs enough checks for the server to count as idle. The first only records the applied index.
   */
  private void stayIdle() {
    for (int i = 0; i <= Snapshots.IDLE_CHECKS; i++) {
      snapshots.check();
    }
  }

  /** Applies an entry that is large enough to make a snapshot due once the server is idle. */
  private void applyLargeEntry(long index) {
    StateMachineLogEntryProto data =
        StateMachineLogEntryProto.newBuilder()
            .setLogData(ByteString.copyFrom(new byte[2 << 20]))
            .build();
    LogEntryProto entry =
        LogEntryProto.newBuilder().setTerm(1).setIndex(index).setStateMachineLogEntry(data).build();
    var _ =
        machine.applyTransaction(
            TransactionContext.newBuilder()
                .setStateMachine(machine)
                .setServerRole(RaftPeerRole.FOLLOWER)
                .setLogEntry(entry)
                .build());
  }

  @Test
  void anIdleServerTakesOneSnapshotUntilItAppliesMoreEntries() {
    applyLargeEntry(6);
    stayIdle();
    await().until(machine.snapshots()::isRequested);
    machine.takeSnapshot();
    applyLargeEntry(7);
    stayIdle();
    assertThat(machine.snapshots().isRequested()).isFalse();
    ratis.answer("getLastAppliedIndex", 8L).answer("getNextIndex", 9L);
    stayIdle();
    await().until(machine.snapshots()::isRequested);
  }

  @Test
  void aServerThatIsBusyOrHasFewEntriesTakesNoSnapshot() {
    stayIdle();
    applyLargeEntry(7);
    for (long i = 0; i < 10 * Snapshots.IDLE_CHECKS; i++) {
      ratis.answer("getLastAppliedIndex", 10 + i / 2);
      snapshots.check();
    }
    ratis.answer("getNextIndex", 100L);
    stayIdle();
    assertThat(wakes).isEmpty();
    assertThat(machine.snapshots().isRequested()).isFalse();
  }
}
